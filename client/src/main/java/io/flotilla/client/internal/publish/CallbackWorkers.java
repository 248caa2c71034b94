package io.flotilla.client.internal.publish;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Limits the threads that one producer borrows for its {@link Callbacks}. Further workers wait in
 * order; each partition has only a few. Thread-safe.
 */
final class CallbackWorkers {

  private static final int THREADS_MAX = 64;

  private final Executor threads;
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private int running;

  CallbackWorkers(Executor threads) {
    this.threads = threads;
  }

  /** The worker must not throw. Futures catch the exceptions of their callbacks. */
  void start(Runnable worker) {
    synchronized (this) {
      if (running == THREADS_MAX) {
        waiting.add(worker);
        return;
      }
      running++;
    }
    threads.execute(
        () -> {
          for (Runnable next = worker; next != null; next = next()) {
            next.run();
          }
        });
  }

  synchronized boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  private synchronized @Nullable Runnable next() {
    if (waiting.isEmpty()) {
      running--;
    }
    return waiting.poll();
  }
}
