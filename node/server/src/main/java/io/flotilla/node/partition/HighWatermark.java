package io.flotilla.node.partition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;

/**
 * A replica's high watermark, and the readers that wait for it to pass an offset. Thread-safe. The
 * apply thread advances it; that only signals the readers, and sends no data. logStartOffset ≤
 * highWatermark, and neither ever decreases.
 */
final class HighWatermark {

  /** Compared by identity: two readers may wait for the same offset. */
  private static final class Waiting {
    final long offset;
    final Runnable signal;

    Waiting(long offset, Runnable signal) {
      this.offset = offset;
      this.signal = signal;
    }
  }

  private volatile long highWatermark;
  private volatile long logStartOffset;

  @GuardedBy("this")
  private boolean closed;

  @GuardedBy("this")
  private final PriorityQueue<Waiting> waiting =
      new PriorityQueue<>((a, b) -> Long.compare(a.offset, b.offset));

  HighWatermark(long logStartOffset, long highWatermark) {
    this.logStartOffset = logStartOffset;
    this.highWatermark = highWatermark;
  }

  long value() {
    return highWatermark;
  }

  long logStartOffset() {
    return logStartOffset;
  }

  void advance(long newLogStartOffset, long newHighWatermark) {
    logStartOffset = Math.max(logStartOffset, newLogStartOffset);
    if (newHighWatermark > highWatermark) {
      highWatermark = newHighWatermark;
      signal(false);
    }
  }

  private void signal(boolean all) {
    List<Runnable> due = new ArrayList<>();
    synchronized (this) {
      Waiting first = waiting.peek();
      while (first != null && (all || first.offset < highWatermark)) {
        due.add(waiting.remove().signal);
        first = waiting.peek();
      }
    }
    due.forEach(Runnable::run);
  }

  /**
   * Signals once, when the watermark passes the offset or is closed. Signals immediately if that
   * has already happened.
   */
  Waiter await(long offset, Runnable signal) {
    Waiting entry = new Waiting(offset, signal);
    synchronized (this) {
      if (!closed && offset >= highWatermark) {
        waiting.add(entry);
        return () -> forget(entry);
      }
    }
    signal.run();
    return () -> {};
  }

  private synchronized void forget(Waiting entry) {
    waiting.remove(entry);
  }

  /** Signals all readers that wait, although there is nothing new. */
  void wakeAll() {
    signal(true);
  }

  void close() {
    synchronized (this) {
      closed = true;
    }
    signal(true);
  }

  synchronized boolean closed() {
    return closed;
  }
}
