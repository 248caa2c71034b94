package io.flotilla.node.raft.group;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Counts the entries that a replica has applied in the last half second. So many can be on their
 * way to a healthy follower that is far away. Thread-safe.
 */
public final class RecentEntries {
  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(125);

  /** The current period, and the whole ones before it. */
  private static final int PERIODS = 5;

  private final long[] periods = new long[PERIODS];
  private final int[] counts = new int[PERIODS];

  public synchronized void applied(long nowNanos) {
    long period = Math.floorDiv(nowNanos, PERIOD_NANOS);
    int slot = Math.floorMod(period, PERIODS);
    counts[slot] = periods[slot] == period ? counts[slot] + 1 : 1;
    periods[slot] = period;
  }

  public synchronized int count(long nowNanos) {
    long period = Math.floorDiv(nowNanos, PERIOD_NANOS);
    return IntStream.range(0, PERIODS)
        .map(slot -> period - periods[slot] < PERIODS ? counts[slot] : 0)
        .sum();
  }
}
