package io.flotilla.node.backup;

import java.time.Duration;

/**
 * Decides how long after the start of a round the next one starts, and how long it may pause
 * commits. Confined to one thread.
 */
final class RoundPace {
  /** The least time between two rounds, however many callers wait. */
  static final long GAP_MS_MIN = 100;

  /** After a new point it is this share of the interval, because each point costs uploads. */
  private static final long GAPS_AN_INTERVAL = 10;

  private static final long GAP_MS_MAX = 1_000;

  /**
   * Kafka Streams trims all the time, and each trim waits for a round. Commits would then hardly
   * leave their pause. So the gap is also this many times the last pause.
   */
  private static final long PAUSES_A_GAP = 5;

  /** After a round that was not whole, the next one comes this soon. The pause then doubles. */
  private static final long RETRY_MS = 250;

  private static final long PAUSE_WAIT_MS = 1_000;

  /** A Kafka commit gets an error after 5 s, and KafkaJS does not retry it. */
  private static final long LONG_PAUSE_WAIT_MS = 4_000;

  private static final Duration LONG_PAUSE_PERIOD = Duration.ofMinutes(1);

  private long longPauseNanos;
  private int failures;
  private long gapMs;

  /**
   * A round counts as failed until it has ended. Returns how long each step of its pause may take,
   * in ms. Under overload, the usual time may never be enough. A longer one holds up all commits,
   * so it is rare.
   */
  long began(long nanos) {
    boolean overdue = failures > 0 && nanos - longPauseNanos >= 0;
    if (failures == 0 || overdue) {
      longPauseNanos = nanos + LONG_PAUSE_PERIOD.toNanos();
    }
    failures++;
    return overdue ? LONG_PAUSE_WAIT_MS : PAUSE_WAIT_MS;
  }

  void ended(boolean restorable, boolean wrotePoint, long pausedMs, long intervalMs) {
    failures = restorable ? 0 : failures;
    gapMs =
        Math.max(
            wrotePoint ? Math.min(GAP_MS_MAX, intervalMs / GAPS_AN_INTERVAL) : 0,
            Math.min(intervalMs, PAUSES_A_GAP * pausedMs));
  }

  /** If a caller asks for a round later. */
  long wokenMs() {
    return Math.max(gapMs, failures == 0 ? GAP_MS_MIN : RETRY_MS);
  }

  /** At the end of a round, for which callers may still wait, or which has left a backlog. */
  long nextMs(boolean awaited, boolean uploading, long intervalMs) {
    long retryMs =
        awaited || uploading ? RETRY_MS : RETRY_MS << Math.min(Math.max(failures - 1, 0), 20);
    return failures == 0 && !awaited ? intervalMs : Math.min(intervalMs, Math.max(gapMs, retryMs));
  }
}
