package io.flotilla.client.internal.read;

import io.flotilla.batch.BadBatchException;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.SkippedEvents;
import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.internal.admin.Wire;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.proto.v1.Topic;
import org.jspecify.annotations.Nullable;

/**
 * The read position of one partition. {@code handedOut ≤ received}; both are -1 until the start
 * offset is known. Guarded by the {@link Fetcher}'s monitor.
 */
public final class PartitionReader {

  /** There is no end to stop at. */
  public static final long NO_END = Long.MAX_VALUE;

  final String topic;
  final long topicId;
  final int partition;
  final StartPosition start;
  final long end;

  /** The next offset to hand out. */
  long handedOut = -1;

  /** The next offset to ask a node for: after what is queued. */
  long received = -1;

  /** How many of its batches wait in the {@link FetchQueue}. */
  int queued;

  private @Nullable FlotillaClientException failure;

  /** Nothing of it is wanted for now. */
  private boolean paused;

  @Nullable FetchStream on;
  int fetchId;

  PartitionReader(Topic topic, int partition, StartPosition start, long end) {
    this(topic.getName(), topic.getTopicId(), partition, start, end);
  }

  public PartitionReader(String topic, long topicId, int partition, StartPosition start, long end) {
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
    this.start = start;
    this.end = end;
    if (start instanceof StartPosition.AtOffset at) {
      handedOut = at.offset();
      received = at.offset();
    } else if (end == 0) {
      reached(0); // an empty partition to its end: there is nothing to ask for
    }
  }

  /** Where a stream has to begin now. */
  Position position() {
    return Wire.position(received < 0 ? start : StartPosition.offset(received));
  }

  public TopicPartition topicPartition() {
    return new TopicPartition(topic, partition);
  }

  /** The next offset to hand out. */
  public long nextOffset() {
    return handedOut;
  }

  /** Why nothing more of it is read; null while all is well, or it is paused. */
  public @Nullable FlotillaClientException failure() {
    return paused ? null : failure;
  }

  void fail(FlotillaClientException why) {
    failure = why;
  }

  void pause(boolean pause) {
    paused = pause;
  }

  /** How many offsets retention removed before they were read, if the error says so; else 0. */
  public long removedOffsets(CallError error) {
    String logStart = error.metadata().get("log_start");
    return logStart == null || !error.is(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE)
        ? 0
        : Math.max(0, Long.parseLong(logStart) - received);
  }

  /** Goes on after offsets that were removed, and answers where. */
  public long skip(long offsets) {
    reached(received + offsets);
    return received;
  }

  /** It has moved on from the offset at which it had to begin. */
  boolean hasMoved() {
    return !(start instanceof StartPosition.AtOffset at) || received > at.offset();
  }

  /** There is more to be read of it now. */
  boolean wanted() {
    return !complete() && !paused && failure == null;
  }

  /** Queued batches were dropped: they have to be received again. */
  void drop() {
    queued = 0;
    received = handedOut;
  }

  /** Reads on from another offset; nothing is queued. */
  void moveTo(long offset) {
    handedOut = offset;
    received = offset;
    failure = null;
  }

  /** Everything asked for has been received. */
  boolean complete() {
    return received >= end;
  }

  /** Everything asked for has been handed out. */
  boolean finished() {
    return complete() && queued == 0;
  }

  /** There are no more events before this offset, so the position moves there. */
  void reached(long offset) {
    received = Math.max(received, offset);
    if (queued == 0) {
      handedOut = received;
    }
  }

  /** Goes on behind a batch that cannot be read. */
  SkippedEvents skip(StoredBatch stored, BadBatchException why) {
    long from = Math.max(handedOut, stored.getBaseOffset());
    handedOut = Math.min(BatchOffsets.next(stored), end);
    return new SkippedEvents(topicPartition(), from, handedOut, String.valueOf(why.getMessage()));
  }
}
