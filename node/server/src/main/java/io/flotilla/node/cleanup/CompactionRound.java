package io.flotilla.node.cleanup;

import io.flotilla.proto.state.v1.CompactionState;
import io.flotilla.proto.state.v1.PartitionState;

/**
 * Chooses the steps that compact one log up to an offset. Pure; confined to one thread.
 *
 * <p>Replicas remove nothing until they have indexed all that a step names. So a long round has
 * passes, and frees space after each. A pass may rewrite all that is compacted already, so it
 * indexes at least as much. The sweep of trimmed keys reads all keys. It gets steps in proportion
 * to the new events, and the next round continues it.
 */
final class CompactionRound {
  private static final long PASS_BYTES_MIN = 64 << 20;

  /** A step sweeps 2,000 keys. So these are 100,000 keys, and four for each new event. */
  private static final int SWEEP_STEPS_MIN = 50;

  private static final int EVENTS_A_SWEEP_STEP = 500;

  private final long upTo;
  private final long removedBefore;
  private CompactionState last;
  private long passEndBytes;
  private long sweepSteps;

  CompactionRound(PartitionState log, long upTo) {
    this.upTo = upTo;
    this.last = log.getCompaction();
    this.removedBefore = last.getRemovedEvents();
    // What an interrupted round has found is removed first.
    this.passEndBytes = last.getSupersededEvents() > 0 ? 0 : passEnd(log);
    this.sweepSteps = SWEEP_STEPS_MIN + (upTo - last.getIndexedOffset()) / EVENTS_A_SWEEP_STEP;
  }

  /** The bytes that compaction has not read yet. */
  static long dirtyBytes(PartitionState log) {
    return Math.min(
        log.getStoredBytes(), log.getAppendedBytes() - log.getCompaction().getIndexedBytes());
  }

  private static long passEnd(PartitionState log) {
    long dirty = dirtyBytes(log);
    return log.getAppendedBytes() - dirty + Math.max(PASS_BYTES_MIN, log.getStoredBytes() - dirty);
  }

  /** The next steps index nothing more until what was found is removed. */
  void endPass() {
    passEndBytes = 0;
  }

  /** The offset that the next step names. */
  long stepEnd() {
    return last.getIndexedBytes() < passEndBytes ? upTo : last.getIndexedOffset();
  }

  /** Takes the state after a step, and its outcome. Returns whether another step should follow. */
  boolean continues(PartitionState log, boolean more) {
    CompactionState now = log.getCompaction();
    boolean lastPass = stepEnd() >= upTo;
    boolean sweepEnded = now.getSweptOffset() != last.getSweptOffset();
    boolean swept = sweepEnded || !now.getSweepKey().equals(last.getSweepKey());
    last = now;
    if (more && !swept) { // The sweep comes last.
      return true;
    }
    passEndBytes = passEnd(log);
    return !lastPass || (more && !sweepEnded && --sweepSteps > 0);
  }

  long removedEvents() {
    return last.getRemovedEvents() - removedBefore;
  }
}
