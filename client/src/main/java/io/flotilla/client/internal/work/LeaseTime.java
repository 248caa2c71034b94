package io.flotilla.client.internal.work;

import java.time.Duration;

/**
 * The lease time that a worker asks for. It is short, because others wait this long for the events
 * of a dead worker. But on a slow line or an overloaded cluster, every lease would then expire
 * before its event arrives. So the time grows to twice that of a slow call, and then falls again.
 * Not thread-safe.
 */
final class LeaseTime {
  static final Duration USUAL = Duration.ofSeconds(10);
  private static final Duration MAX = Duration.ofMinutes(2);

  /** It falls by one second in this many. */
  private static final int FALL_DIVISOR = 4;

  private long extraNanos;
  private long sinceNanos;

  Duration at(long nowNanos) {
    return USUAL.plusNanos(extraNanos(nowNanos));
  }

  private long extraNanos(long nowNanos) {
    return extraNanos == 0 ? 0 : Math.max(0, extraNanos - (nowNanos - sinceNanos) / FALL_DIVISOR);
  }

  /** A Receive call has succeeded or failed. */
  void callEnded(long sentNanos, long nowNanos) {
    // A call can only exceed its deadline if this process was paused.
    long tookNanos = Math.min(nowNanos - sentNanos, at(sentNanos).toNanos());
    long neededNanos = Math.min(MAX.toNanos(), 2 * tookNanos);
    extraNanos = Math.max(extraNanos(nowNanos), neededNanos - USUAL.toNanos());
    sinceNanos = nowNanos;
  }
}
