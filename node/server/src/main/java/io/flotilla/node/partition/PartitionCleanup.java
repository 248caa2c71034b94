package io.flotilla.node.partition;

import io.flotilla.node.core.log.CompactionPlan;
import io.flotilla.node.core.log.CompactionRules;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.log.RetentionLimits;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.Compact;
import io.flotilla.proto.state.v1.Trim;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Proposes the commands that remove events from a partition. Thread-safe. */
public final class PartitionCleanup {

  /** A hold ends by itself, in case its owner has failed. */
  private static final Duration HOLD_MAX = Duration.ofMinutes(10);

  private final Partition partition;
  private final LogReader reader;
  private volatile long heldUntilNanos = System.nanoTime();

  PartitionCleanup(Partition partition, LogReader reader) {
    this.partition = partition;
    this.reader = reader;
  }

  /** The offset up to which retention may trim. */
  long trimPoint(RetentionLimits limits, long nowMs) {
    long mark = reader.trimPoint(limits, nowMs);
    return mark > partition.logStartOffset() ? mark : reader.overdueEnd(limits, nowMs);
  }

  /** Resets the last append time to the given time, after a clock was ahead. */
  CompletableFuture<Long> takeBackTo(long nowMs) {
    return trim(
        Trim.newBuilder().setUpToOffset(partition.logStartOffset()).setTimeUnixMs(nowMs).build());
  }

  CompletableFuture<Long> trim(Trim command) {
    CompletableFuture<Long> refused = partition.refusesWrite();
    if (refused != null) {
      return refused;
    }
    return partition
        .committer()
        .trim(partition.id(), command)
        .thenApply(
            outcome -> {
              if (outcome.getError() != ErrorReason.ERROR_REASON_UNSPECIFIED) {
                throw FlotillaException.outOfRange(
                    command.getUpToOffset(),
                    outcome.getLogStartOffset(),
                    partition.highWatermark());
              }
              return outcome.getLogStartOffset();
            });
  }

  /** Whether to compact now, and how far. */
  CompactionPlan compactionPlan(CompactionRules rules, long nowMs) {
    return reader.compactionPlan(rules, nowMs);
  }

  /** Stops or resumes compaction, while the backup begins or replaces segments. */
  public void holdCompaction(boolean hold) {
    heldUntilNanos = System.nanoTime() + (hold ? HOLD_MAX.toNanos() : 0);
  }

  boolean isCompactionHeld() {
    return System.nanoTime() - heldUntilNanos < 0;
  }

  /** Runs a compaction step, like an append. Returns whether more steps are needed. */
  CompletableFuture<Boolean> compact(Compact step) {
    if (!partition.leads()) {
      return partition.notLeader();
    }

    return partition
        .committer()
        .compact(partition.id(), step)
        .thenApply(
            outcome -> {
              if (outcome.getError() != ErrorReason.ERROR_REASON_UNSPECIFIED) {
                throw new FlotillaException(outcome.getError(), "a step of compaction was refused");
              }
              return outcome.getMore();
            });
  }
}
