package io.flotilla.client.internal.publish;

import io.flotilla.client.internal.common.Deadlines;
import java.time.Duration;

/**
 * Limits the bytes that a producer buffers. Callers wait for a limited time while it is full. A
 * partition that already holds bytes must leave some free, so that it cannot stop the others.
 * Thread-safe.
 */
final class BufferBudget {
  /** Well above the default delivery timeout, which each attempt on an offline partition costs. */
  private static final Duration AVOID = Duration.ofMinutes(5);

  private final long total;
  private long free;
  private long acknowledgements;

  BufferBudget(long bytes) {
    this.total = bytes;
    this.free = bytes;
  }

  synchronized long used() {
    return total - free;
  }

  /** The bytes of one partition. Guarded by the budget's lock. */
  final class Share {
    private long held;

    /** Events wait for a retry, and none was acknowledged since. */
    private volatile boolean failing;

    /** The last events failed after retries. */
    private volatile boolean gaveUp;

    private volatile long gaveUpNanos;

    /** The producer's acknowledgements when a wait timed out; the maximum if none did. */
    private long timedOutAt = Long.MAX_VALUE;

    /** Whether events without a key should go to another partition. */
    boolean avoided() {
      return failing || (gaveUp && System.nanoTime() - gaveUpNanos < AVOID.toNanos());
    }

    void forgetFailedEvents() {
      gaveUp = false;
    }

    /** Records an error after which the partition's batches are retried. */
    void failed() {
      synchronized (BufferBudget.this) {
        failing = held > 0;
      }
    }

    /**
     * False if the bytes did not become free in time, or the thread was interrupted. After a
     * timeout, nobody waits again once other partitions have made progress and this one has not.
     */
    boolean reserve(long bytes, long nanos) {
      synchronized (BufferBudget.this) {
        // Read the clock only if needed: it costs more than the rest of this method.
        long deadline = fits(bytes) ? 0 : System.nanoTime() + nanos;
        while (!fits(bytes)) {
          if (acknowledgements > timedOutAt) {
            return false;
          }
          if (!Deadlines.until(BufferBudget.this, deadline)) {
            if (nanos > 0 && held > 0 && !Thread.currentThread().isInterrupted()) {
              timedOutAt = Math.min(timedOutAt, acknowledgements);
            }
            return false;
          }
        }
        take(bytes);
        return true;
      }
    }

    private boolean fits(long bytes) {
      return free == total || free - bytes >= (failing ? total : held) / 4;
    }

    /**
     * Reserves without waiting, for callbacks: they would block the thread that frees bytes. They
     * may use up to twice the budget. False if that is used up, too.
     */
    boolean overdraw(long bytes) {
      synchronized (BufferBudget.this) {
        if (free - bytes < -total) {
          return false;
        }
        take(bytes);
        return true;
      }
    }

    private void take(long bytes) {
      free -= bytes;
      held += bytes;
    }

    void release(long bytes, boolean acknowledged) {
      synchronized (BufferBudget.this) {
        take(-bytes);
        acknowledgements += acknowledged ? 1 : 0;
        if (acknowledged || held == 0) {
          gaveUpNanos = System.nanoTime();
          gaveUp = failing && !acknowledged;
          failing = false;
          timedOutAt = Long.MAX_VALUE;
        }
        BufferBudget.this.notifyAll();
      }
    }
  }
}
