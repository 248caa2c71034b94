package io.flotilla.node.disk;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits what this node's leaders and followers accept between two measurements of the free disk
 * space. Fast publishers could otherwise send more than the margin of a small disk in that time,
 * and a flush without space stops the node. Each byte counts twice: for the Raft log and for the
 * store. Writers that race can exceed the limit by one command each. Thread-safe.
 */
public final class DiskBudget {
  private final AtomicLong accepted = new AtomicLong();
  private final AtomicLong finished = new AtomicLong();
  private volatile long acceptedMax = Long.MAX_VALUE;

  /** Whether a write may begin. If so, call {@link #finish} once it is applied or has failed. */
  boolean tryBegin(long bytes) {
    if (isSpent()) {
      return false;
    }
    accepted.addAndGet(bytes);
    return true;
  }

  /** Counts entries that a follower has received. The next measurement includes them. */
  public void charge(long bytes) {
    accepted.addAndGet(bytes);
    finish(bytes);
  }

  public boolean isSpent() {
    return accepted.get() >= acceptedMax;
  }

  void finish(long bytes) {
    finished.addAndGet(bytes);
  }

  long finished() {
    return finished.get();
  }

  /**
   * Sets a new limit.
   *
   * @param finishedBefore {@link #finished} before the measurement. All other writes are charged
   * @param spareBytes what was measured
   */
  void renew(long finishedBefore, long spareBytes) {
    acceptedMax = finishedBefore + spareBytes / 2;
  }
}
