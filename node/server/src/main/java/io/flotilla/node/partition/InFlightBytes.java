package io.flotilla.node.partition;

import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.task.Slots;

/**
 * Limits a partition's bytes that are proposed and not yet applied. Each user has a share of both
 * limits. Thread-safe.
 *
 * @param node the limit for all partitions of this node
 */
record InFlightBytes(Slots partition, Slots node) {

  /** The heap of a queued command, beyond its size. */
  private static final int COMMAND_BYTES = 128;

  static long of(PartitionCommand command) {
    return command.hasAppend()
        ? of(command.getAppend())
        : (long) command.getSerializedSize() + COMMAND_BYTES;
  }

  /** The size of a batch as it arrived. Its request stays on the heap until it is applied. */
  static long of(AppendBatch append) {
    EventBatch batch = append.getBatch();
    return (long) batch.getPayload().size() + BatchCodec.savedBytes(batch);
  }

  /** Reserves the bytes if they fit. A batch always fits if nothing else is reserved. */
  boolean tryTake(String user, long bytes) {
    if (!partition.tryAcquire(user, counted(bytes))) {
      return false;
    }
    if (!node.tryAcquire(user, bytes)) {
      partition.release(user, counted(bytes));
      return false;
    }
    return true;
  }

  void giveBack(String user, long bytes) {
    partition.release(user, counted(bytes));
    node.release(user, bytes);
  }

  /** Runs the signal once, when the user has room; immediately if it already has. */
  void awaitCapacity(String user, long bytes, Runnable signal) {
    partition.awaitCapacity(user, counted(bytes), () -> node.awaitCapacity(user, bytes, signal));
  }

  /** A large batch would otherwise need an idle partition. The node's limit counts all of it. */
  private static long counted(long bytes) {
    return Math.min(bytes, BatchLimits.LARGE_BYTES);
  }
}
