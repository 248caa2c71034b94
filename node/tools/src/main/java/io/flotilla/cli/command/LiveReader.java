package io.flotilla.cli.command;

import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.Subscriber;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Polls a subscriber on a thread of its own, and passes each event to a listener. Thread-safe. */
public final class LiveReader implements AutoCloseable {

  private static final Duration POLL = Duration.ofMillis(200);

  private final Subscriber subscriber;
  private final Thread thread;
  private volatile boolean closed;
  private volatile @Nullable RuntimeException failure;

  /** Starts reading. Closing the reader also closes the subscriber. */
  public LiveReader(Subscriber subscriber, Consumer<ReceivedEvent> listener) {
    this.subscriber = subscriber;
    thread = Thread.ofPlatform().daemon().name("live-reader").start(() -> read(listener));
  }

  /** Whether a failure has ended the reading. */
  public boolean failed() {
    return failure != null;
  }

  /** Throws the failure that ended the reading, if any. */
  public void requireReading() {
    RuntimeException why = failure;
    if (why != null) {
      throw why;
    }
  }

  private void read(Consumer<ReceivedEvent> listener) {
    try {
      while (!closed) {
        subscriber.poll(POLL).forEach(listener);
      }
    } catch (RuntimeException e) {
      failure = e;
    }
  }

  @Override
  public void close() {
    closed = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    subscriber.close();
  }
}
