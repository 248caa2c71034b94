package io.flotilla.client.internal.publish;

import java.util.List;

/**
 * Runs the callbacks that users chain to the futures of published events, in the thread that
 * received the response. A callback must not wait for other responses, because this thread reads
 * them. Such a call fails. Thread-safe.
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

  /** Whether the current thread is running a callback. */
  public static boolean running() {
    return RUNNING.get() != null;
  }

  /** Throws if this thread must not block. */
  static void beforeWaiting(String call) {
    if (running()) {
      throw new IllegalStateException(
          call
              + " cannot wait in a callback: its thread reads the responses. Continue with"
              + " thenCompose(position -> producer.publish(...)), or wait in a thread of your"
              + " own, as with thenAcceptAsync");
    }
  }
}
