package io.flotilla.client.internal.publish;

import java.util.List;

/**
 * Runs the callbacks that users chain to the futures of published events, in the thread that has
 * the answer. A callback must not wait for other answers, because this thread reads them: such a
 * call is refused. Thread-safe.
 */
public final class Callbacks {

  private static final ThreadLocal<Boolean> RUNNING = new ThreadLocal<>();

  private Callbacks() {}

  static void run(List<Runnable> callbacks) {
    if (callbacks.isEmpty()) {
      return;
    }
    boolean outermost = !running();
    RUNNING.set(true);
    try {
      callbacks.forEach(Runnable::run);
    } finally {
      if (outermost) {
        RUNNING.remove();
      }
    }
  }

  /** The current thread runs a callback. */
  public static boolean running() {
    return RUNNING.get() != null;
  }

  /** Throws when this thread must not wait. */
  static void beforeWaiting(String call) {
    if (running()) {
      throw new IllegalStateException(
          call
              + " cannot wait in a callback: its thread is the one that reads the answers. Go on"
              + " with thenCompose(position -> producer.publish(...)), or wait in a thread of your"
              + " own, as with thenAcceptAsync");
    }
  }
}
