package io.flotilla.client.internal.group;

import java.util.concurrent.locks.LockSupport;

/** Chooses the time that {@code latest} means for a member. Stateless. */
public final class JoinTime {

  private static final long PAUSE_NANOS = 100_000;

  private JoinTime() {}

  /**
   * Waits for the next millisecond, and returns it. Append times are whole milliseconds, so only
   * this separates the events before the call from those after it.
   */
  public static long awaitNextMs() {
    long calledMs = System.currentTimeMillis();
    long nowMs = calledMs;
    while (nowMs == calledMs) {
      LockSupport.parkNanos(PAUSE_NANOS);
      nowMs = System.currentTimeMillis();
    }
    return Math.min(calledMs + 1, nowMs);
  }
}
