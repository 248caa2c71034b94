package io.flotilla.node.grpc.quota;

import io.flotilla.node.model.Time;

/**
 * One rate of one user. It holds the tokens of one second, and may go into debt: the size of a
 * message is known only when it is there. Who takes tokens gets a ticket, which is due when all
 * tokens up to those are paid for. So streams take turns, and none starves. Thread-safe.
 */
final class TokenBucket {

  private final Time time;
  private long filledNanos;
  private long rate; // 0 until it is first used
  private long taken; // since it was made
  private double tokens = Double.MAX_VALUE; // below 0: debt

  TokenBucket(Time time) {
    this.time = time;
    this.filledNanos = time.nanos();
  }

  /** Takes tokens, whether they are there or not, and returns the ticket. */
  synchronized long take(long count, long perSecond) { // guards all fields
    fill(perSecond);
    tokens -= (double) count;
    taken += count;
    return taken;
  }

  /** Takes one token and returns 0, or else returns the milliseconds until there is one. */
  synchronized long takeOneOrDelayMs(long perSecond) { // guards all fields
    long ms = delayMs(taken + 1, perSecond);
    if (ms == 0) {
      take(1, perSecond);
    }
    return ms;
  }

  /** Until the ticket is due; 0 if it is. */
  synchronized long delayMs(long ticket, long perSecond) { // guards all fields
    fill(perSecond);
    double missing = (double) (ticket - taken) - tokens;
    return missing <= 0 ? 0 : (long) Math.ceil(missing * 1_000 / (double) perSecond);
  }

  /** It is as good as a new one. */
  synchronized boolean full() { // guards all fields
    if (rate > 0) {
      fill(rate);
    }
    return tokens >= (double) rate;
  }

  private void fill(long perSecond) {
    long now = time.nanos();
    double seconds = (double) (now - filledNanos) / 1e9;
    tokens = Math.min((double) perSecond, tokens + seconds * (double) perSecond);
    filledNanos = now;
    rate = perSecond;
  }
}
