package io.flotilla.cluster.harness;

import java.time.Duration;

/**
 * The quality of one direction between two nodes, for {@link NodeNetwork#degrade}. Packets keep
 * their order. Example: {@code Link.PERFECT.losing(20)}.
 *
 * @param jitterMs each packet's delay differs from {@code delayMs} by up to this much
 * @param bytesPerSecond 0 = no limit
 */
public record Link(long delayMs, long jitterMs, int lossPercent, long bytesPerSecond) {
  public static final Link PERFECT = new Link(0, 0, 0, 0);

  private static final int MTU = 1500;
  private static final int QUEUE_MS = 100;
  private static final int PACKETS_MIN = 32;
  private static final int PACKETS_MAX = 10_000;

  public Link delayedBy(Duration delay) {
    return new Link(delay.toMillis(), jitterMs, lossPercent, bytesPerSecond);
  }

  public Link withJitter(Duration jitter) {
    return new Link(delayMs, jitter.toMillis(), lossPercent, bytesPerSecond);
  }

  public Link losing(int percent) {
    return new Link(delayMs, jitterMs, percent, bytesPerSecond);
  }

  public Link limitedTo(long rate) {
    return new Link(delayMs, jitterMs, lossPercent, rate);
  }

  /** How many packets may be on their way. More are dropped, as by a router with a full queue. */
  long packetsMax() {
    long bytes = bytesPerSecond * (delayMs + jitterMs + QUEUE_MS) / 1000;
    return bytesPerSecond == 0 ? PACKETS_MAX : Math.min(PACKETS_MAX, PACKETS_MIN + bytes / MTU);
  }
}
