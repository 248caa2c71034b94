package io.flotilla.node.partition;

import java.time.Duration;

/**
 * The delay before one Raft group's preferred-leader election. It starts when the preferred node
 * has caught up. It ends when nothing has stood in the way for the hold time. A transfer pauses
 * writes longer while a follower is down or catching up, and it restarts the session timeouts of
 * consumers. Neither delays it forever. Confined to one thread.
 */
final class TransferDelay {
  private static final int HOLDS_MAX_FOR_FOLLOWER = 3;

  /** By default a minute, which outlasts the session timeout of Kafka's consumers, 45 s. */
  private static final int HOLDS_MAX_FOR_MEMBER = 6;

  private final long holdNanos;
  private final long startNanos;
  private long allCaughtUpNanos;
  private long allPresentNanos;

  TransferDelay(Duration hold, long nowNanos) {
    holdNanos = hold.toNanos();
    startNanos = nowNanos;
    allCaughtUpNanos = nowNanos;
    allPresentNanos = nowNanos;
  }

  /**
   * Records whether all followers are caught up now, and whether a consumer's session timeout runs.
   * True if the delay has ended.
   */
  boolean check(boolean allCaughtUp, boolean awaitsMember, long nowNanos) {
    if (!allCaughtUp) {
      allCaughtUpNanos = nowNanos;
    }
    if (awaitsMember) {
      allPresentNanos = nowNanos;
    }
    return hasHeld(allCaughtUpNanos, HOLDS_MAX_FOR_FOLLOWER, nowNanos)
        && hasHeld(allPresentNanos, HOLDS_MAX_FOR_MEMBER, nowNanos);
  }

  private boolean hasHeld(long sinceNanos, int holdsMax, long nowNanos) {
    return nowNanos - sinceNanos >= holdNanos || (nowNanos - startNanos) / holdsMax >= holdNanos;
  }
}
