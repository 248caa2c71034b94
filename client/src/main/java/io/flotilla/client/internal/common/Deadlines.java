package io.flotilla.client.internal.common;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Computes deadlines, and waits on a monitor until a deadline. Stateless. */
public final class Deadlines {

  /** Practically infinite, but small enough that the sum of two does not overflow. */
  private static final Duration FOR_EVER = Duration.ofNanos(Long.MAX_VALUE / 4);

  private Deadlines() {}

  /** Converts to nanoseconds without overflow. */
  public static long nanos(Duration duration) {
    return duration.compareTo(FOR_EVER) < 0 ? duration.toNanos() : FOR_EVER.toNanos();
  }

  /** The value of System.nanoTime after this duration from now. */
  public static long deadline(Duration within) {
    Arguments.notNull("a timeout", within);
    return System.nanoTime() + nanos(within);
  }

  /** Formats a duration for messages. */
  public static String text(Duration duration) {
    return TimeUnit.NANOSECONDS.toMillis(nanos(duration)) + " ms";
  }

  /**
   * Waits once on a monitor that the caller holds, until notified or until the deadline. The caller
   * must check its condition again. Returns false if the deadline has passed or the thread is
   * interrupted. The interrupt flag is kept.
   *
   * @param deadline a value of System.nanoTime
   */
  public static boolean until(Object monitor, long deadline) {
    long left = deadline - System.nanoTime();
    if (left <= 0) {
      return false;
    }
    try {
      TimeUnit.NANOSECONDS.timedWait(monitor, Math.max(left, 1_000_000));
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
