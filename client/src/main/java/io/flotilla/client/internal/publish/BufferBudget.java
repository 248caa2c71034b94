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

  /** False if the bytes did not become free in time, or the thread was interrupted. */
  synchronized boolean reserve(long bytes, long nanos) {
    // Read the clock only if needed: it costs more than the rest of this method.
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
   * Reserves without waiting, for callbacks: they would block the thread that frees bytes. They may
   * use up to twice the budget. False if that is used up, too.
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
