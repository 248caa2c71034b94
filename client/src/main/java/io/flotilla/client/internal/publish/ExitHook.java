package io.flotilla.client.internal.publish;

import java.util.Collection;
import java.util.List;

/**
 * A shutdown hook for processes that exit without closing their client. It waits for responses to
 * the published events, as {@code close} does. It reports events without a response on standard
 * error. It closes nothing, because other shutdown hooks run concurrently and may still publish.
 */
public final class ExitHook implements AutoCloseable {

  private final Thread thread;

  /**
   * @param parts the client's components; only producers are used
   */
  public ExitHook(Collection<AutoCloseable> parts) {
    this.thread = new Thread(() -> run(parts), "flotilla-client-exit");
    try {
      Runtime.getRuntime().addShutdownHook(thread);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down. Code that creates a client now must close it.
    }
  }

  private static void run(Collection<AutoCloseable> parts) {
    List<BatchingProducer.PendingEvents> all =
        parts.stream()
            .filter(BatchingProducer.class::isInstance)
            .map(part -> ((BatchingProducer) part).pendingEvents())
            .toList();
    long lost = all.stream().mapToLong(BatchingProducer.PendingEvents::await).sum();
    if (lost > 0) {
      System.err.println(
          "flotilla: the process is exiting, and "
              + lost
              + " published events were not acknowledged: they may be lost. Close the producer"
              + " before exiting");
    }
  }

  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(thread);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, and the application is closing this client itself.
    }
  }
}
