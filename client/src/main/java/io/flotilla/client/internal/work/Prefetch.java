package io.flotilla.client.internal.work;

/**
 * How many events a worker should have beyond its concurrency: those that it finishes while the
 * next ones are leased. Not thread-safe.
 */
final class Prefetch {
  private static final int EVENTS_MAX = 4_000;

  private static final long AHEAD_MS_MIN = 25;
  private static final long AHEAD_MS_MAX = 400;

  /** Events come in batches, so the rate is a moving average over about this time. */
  private static final double AVERAGE_MS = 400;

  /** A worker that finishes events this often gets one, though its share would round to none. */
  private static final long FAST_MS = 250;

  private long finishedMs = Long.MIN_VALUE;
  private boolean fast;
  private double finished; // each event counts less as it ages
  private long leaseMs;

  void finished(long nowMs) {
    fast = finishedMs >= nowMs - FAST_MS;
    finished = finishedLately(nowMs) + 1;
    finishedMs = nowMs;
  }

  private double finishedLately(long nowMs) {
    return finished == 0 ? 0 : finished * Math.exp((double) (finishedMs - nowMs) / AVERAGE_MS);
  }

  /** A request for events has taken this long. */
  void leasedAfter(long ms) {
    leaseMs = (3 * leaseMs + Math.min(ms, AHEAD_MS_MAX) + 2) / 4;
  }

  int events(long nowMs) {

    long aheadMs = Math.min(AHEAD_MS_MAX, Math.max(AHEAD_MS_MIN, 2 * leaseMs));
    double events = Math.min(EVENTS_MAX, finishedLately(nowMs) * (double) aheadMs / AVERAGE_MS);
    return (int) Math.max(events, fast && finishedMs >= nowMs - FAST_MS ? 1 : 0);
  }
}
