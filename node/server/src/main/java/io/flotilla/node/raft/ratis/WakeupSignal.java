package io.flotilla.node.raft.ratis;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Wakes one thread that waits for work, without lost wake-ups. Ratis 3.3 loses a signal that
 * arrives after the thread has found no work but before it waits. An entry is then delayed until
 * the next heartbeat. Here the thread clears the pending signals and then checks for work again.
 * Thread-safe.
 */
final class WakeupSignal extends AwaitForSignal {
  private final Semaphore calls = new Semaphore(0);
  private final LongSupplier leftMs;

  /**
   * @param whose the owner, used in the signal's name
   * @param leftMs the time until work is due without a signal; 0 or less = due now
   */
  WakeupSignal(Object whose, LongSupplier leftMs) {
    super(whose);
    this.leftMs = leftMs;
  }

  @Override
  public void await() throws InterruptedException {
    calls.acquire();
  }

  @Override
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    if (time <= 0) {
      return false;
    }
    calls.drainPermits();
    long left = Math.min(leftMs.getAsLong(), unit.toMillis(time));
    return left <= 0 || calls.tryAcquire(left, TimeUnit.MILLISECONDS);
  }

  /** Wakes the thread. Several pending signals count as one. */
  @Override
  public void signal() {
    if (calls.availablePermits() == 0) {
      calls.release();
    }
  }
}
