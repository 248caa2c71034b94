package io.flotilla.testing;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Waits for a condition by polling. */
final class Waiting {

  private static final long POLL_INTERVAL_MS = 20;

  private Waiting() {}

  /**
   * Polls until {@code probe} returns a value, and returns that value. Fails after the timeout.
   *
   * @param probe returns null while the condition is not met
   * @param found describes the actual state, for the {@link AssertionError}
   */
  static <T> T until(Duration timeout, Supplier<@Nullable T> probe, Supplier<String> found) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      T seen = probe.get();
      if (seen != null) {
        return seen;
      }
      if (System.nanoTime() - deadline >= 0) {
        throw new AssertionError(found.get());
      }
      try {
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while waiting: " + found.get(), e);
      }
    }
  }
}
