package io.flotilla.node.model;

/**
 * Kafka's leader epochs (KIP-320). They are times in seconds, because a counter would go back with
 * a restored cluster, and clients ignore a lower epoch. Pure.
 *
 * <p>There are three ranges. The lowest is left to the epochs that programs bring from Kafka. A
 * batch has one of the next, from its append time. A topic's current epoch is in the highest, so no
 * position makes a client wait for a newer one. The ranges last until the year 2058.
 */
public final class LeaderEpochs {
  public static final int NONE = -1;

  /** The start of 2024. */
  private static final long ZERO_UNIX_MS = 1_704_067_200_000L;

  private static final int BATCH_MIN = 1 << 24;
  private static final int CURRENT_MIN = 1 << 30;

  /** An append time that is further ahead comes from a wrong clock. */
  private static final long AHEAD_MS_MAX = 60_000;

  private LeaderEpochs() {}

  /** The current epoch of a topic whose logs were not replaced after this time. */
  public static int current(long unixMs) {
    return CURRENT_MIN + seconds(unixMs);
  }

  /** Whether a node can have given this as a current epoch. */
  public static boolean isCurrent(int epoch) {
    return epoch >= CURRENT_MIN;
  }

  /** The epoch of a batch; none if its time is unknown or cannot be right. */
  public static int ofBatch(long appendUnixMs, long nowUnixMs) {
    int epoch = seconds(appendUnixMs);
    return isOfBatch(epoch) ? plausible(epoch, nowUnixMs) : NONE;
  }

  /** Whether a node can have given this to a batch. */
  public static boolean isOfBatch(int epoch) {
    return epoch >= BATCH_MIN && epoch < CURRENT_MIN - 1;
  }

  /**
   * The epoch of a position, or none if it is above those of new batches. From there, librdkafka
   * would commit nothing, and Java's consumer might wait for newer metadata for ever.
   */
  public static int plausible(int epoch, long nowUnixMs) {
    return epoch <= seconds(nowUnixMs + AHEAD_MS_MAX) ? epoch : NONE;
  }

  /** The first append time after the epoch of a batch. */
  public static long endUnixMs(int epoch) {
    return ZERO_UNIX_MS + 1_000 * (epoch + 1L);
  }

  private static int seconds(long unixMs) {
    return (int) Math.max(0, Math.min((unixMs - ZERO_UNIX_MS) / 1_000, CURRENT_MIN - 1));
  }
}
