package io.flotilla.node.backup.save;

import io.flotilla.node.model.Time;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** The time in which a node's Raft groups may start uploads of events in one round. Thread-safe. */
public final class UploadTime {
  private final Time time;
  private final AtomicLong endNanos;

  public UploadTime(Time time, Duration max) {
    this.time = time;
    this.endNanos = new AtomicLong(time.nanos() + max.toNanos());
  }

  public boolean isLeft() {
    return time.nanos() - endNanos.get() < 0;
  }

  /** Runs work whose time does not count. Work that overlaps gives its time back only once. */
  public void exclude(Runnable work) {
    long leftNanos = endNanos.get() - time.nanos();
    work.run();
    endNanos.accumulateAndGet(time.nanos() + leftNanos, (a, b) -> a - b < 0 ? b : a);
  }
}
