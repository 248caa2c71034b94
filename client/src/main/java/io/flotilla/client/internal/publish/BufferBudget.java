package io.flotilla.client.internal.publish;

import io.flotilla.client.internal.common.Deadlines;

/**
 * Limits the bytes that a producer buffers. Callers wait for a limited time while it is full.
 * Thread-safe.
 */
final class BufferBudget {

  private final long total;
  private long free;

  BufferBudget(long bytes) {
    this.total = bytes;
    this.free = bytes;
  }

  long total() {
    return total;
  }

  synchronized long used() {
    return total - free;
  }

  /** False when there was not enough within the time, or the thread was interrupted. */
  synchronized boolean reserve(long bytes, long nanos) {
    // The clock takes longer than all else here.
    long deadline = free < bytes ? System.nanoTime() + nanos : 0;
    while (free < bytes) {
      if (!Deadlines.until(this, deadline)) {
        return false;
      }
    }
    free -= bytes;
    return true;
  }

  /**
   * For those who cannot wait, because what they hold up is what gives bytes back: they may go
   * beyond the budget by as much again. False when that is used up, too.
   */
  synchronized boolean overdraw(long bytes) {
    if (free - bytes < -total) {
      return false;
    }
    free -= bytes;
    return true;
  }

  synchronized void release(long bytes) {
    free += bytes;
    notifyAll();
  }
}
