package io.flotilla.client.internal.work;

/**
 * How many events a worker should have beyond its concurrency: those that it finishes while the
 * next ones are leased. Not thread-safe.
 */
final class Prefetch {
  private static final int EVENTS_MAX = 4_000;
  private static final long PERIOD_MS = 100;
  private static final long AHEAD_MS_MIN = 25;
  private static final long AHEAD_MS_MAX = 200;

  /** A worker that finishes events this often gets one, though its share would round to none. */
  private static final long FAST_MS = 250;

  private long finishedMs = Long.MIN_VALUE;
  private boolean fast;
  private long periodMs;
  private int finished;
  private int finishedBefore;
  private long leaseMs;

  void finished(long nowMs) {
    fast = finishedMs >= nowMs - FAST_MS;
    finishedMs = nowMs;
    finished++;
  }

  /** A request for events has taken this long. */
  void leasedAfter(long ms) {
    leaseMs = (3 * leaseMs + Math.min(ms, AHEAD_MS_MAX) + 2) / 4;
  }

  int events(long nowMs) {
    long periods = Math.floorDiv(nowMs, PERIOD_MS) - periodMs;
    if (periods != 0) {
      finishedBefore = periods == 1 ? finished : 0;
      finished = 0;
      periodMs += periods;
    }
    long aheadMs = Math.min(AHEAD_MS_MAX, Math.max(AHEAD_MS_MIN, 2 * leaseMs));
    long events = Math.min(EVENTS_MAX, Math.max(finished, finishedBefore) * aheadMs / PERIOD_MS);
    return (int) Math.max(events, fast && finishedMs >= nowMs - FAST_MS ? 1 : 0);
  }
}
