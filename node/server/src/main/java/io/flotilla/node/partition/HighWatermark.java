package io.flotilla.node.partition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.model.LogBounds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * The bounds of a replica's log that its readers see, and the readers that wait for them to pass an
 * offset. Thread-safe. The apply thread advances it; that only signals the readers, and sends no
 * data. No bound ever decreases.
 */
final class HighWatermark {

  private static final Comparator<Waiting> BY_OFFSET = Comparator.comparingLong(one -> one.offset);

  /** Compared by identity: two readers may wait for the same offset. */
  private final class Waiting implements Waiter {
    final long offset;
    final Isolation isolation;
    final Runnable signal;
    volatile boolean over;

    Waiting(long offset, Isolation isolation, Runnable signal) {
      this.offset = offset;
      this.isolation = isolation;
      this.signal = signal;
    }

    @Override
    public boolean isWaitingAt(long position) {
      return !over && position == offset;
    }

    @Override
    public void cancel() {
      if (!over) { // After a signal, the reader needs no lock.
        over = true;
        forget(this);
      }
    }
  }

  private volatile LogBounds bounds;
  private volatile boolean closed;

  @GuardedBy("this")
  private final Queue<Waiting> atStable = new PriorityQueue<>(BY_OFFSET);

  @GuardedBy("this")
  private final Queue<Waiting> atEnd = new PriorityQueue<>(BY_OFFSET);

  HighWatermark(LogBounds bounds) {
    this.bounds = bounds;
  }

  LogBounds bounds() {
    return bounds;
  }

  /** Ignores older bounds, which the thread that opens the partition may pass late. */
  void advance(LogBounds next) {
    List<Runnable> due;
    synchronized (this) {
      bounds =
          new LogBounds(
              Math.max(bounds.start(), next.start()),
              Math.max(bounds.stable(), next.stable()),
              Math.max(bounds.end(), next.end()));
      due = takeBelow(bounds.stable(), bounds.end());
    }
    due.forEach(Runnable::run);
  }

  private synchronized List<Runnable> takeBelow(long stable, long end) {
    List<Runnable> due = new ArrayList<>();
    take(atStable, stable, due);
    take(atEnd, end, due);
    return due;
  }

  private static void take(Queue<Waiting> queue, long below, List<Runnable> due) {
    while (!queue.isEmpty() && queue.element().offset < below) {
      Waiting first = queue.remove();
      first.over = true;
      due.add(first.signal);
    }
  }

  /**
   * Signals once, when the reader can read the offset or this is closed. Signals immediately if
   * that has already happened.
   */
  Waiter await(long offset, Isolation isolation, Runnable signal) {
    synchronized (this) {
      if (!closed && offset >= bounds.readableEnd(isolation)) {
        Waiting entry = new Waiting(offset, isolation, signal);
        queue(isolation).add(entry);
        return entry;
      }
    }
    signal.run();
    return () -> {};
  }

  private synchronized void forget(Waiting entry) {
    queue(entry.isolation).remove(entry);
  }

  @GuardedBy("this")
  private Queue<Waiting> queue(Isolation isolation) {
    return isolation == Isolation.READ_COMMITTED ? atStable : atEnd;
  }

  /** Signals all readers that wait, although there is nothing new. */
  void wakeAll() {
    takeBelow(Long.MAX_VALUE, Long.MAX_VALUE).forEach(Runnable::run);
  }

  void close() {
    closed = true;
    wakeAll();
  }

  boolean closed() {
    return closed;
  }
}
