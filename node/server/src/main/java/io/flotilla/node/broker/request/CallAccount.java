package io.flotilla.node.broker.request;

import io.flotilla.node.budget.Pool;
import io.flotilla.node.budget.ReadCapacity;
import io.flotilla.node.model.FlotillaException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Charges one call to its caller: its heap, and the tasks that it executes on the call threads.
 * Each listener implements it on the accounts of the {@code Budget}. Thread-safe.
 */
public interface CallAccount extends Executor {

  /** A task that has run for this long should end, so that it is charged and others get a turn. */
  long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** The rejection for a request without room. */
  static FlotillaException full() {
    return FlotillaException.throttled(
        "this node holds too many calls or too many large requests of this caller;"
            + " send fewer at a time",
        Duration.ofMillis(200));
  }

  /** Charges heap before it is allocated. Throws THROTTLED if the caller holds too much. */
  void reserve(long bytes);

  /** Charges heap that is allocated already, or releases a negative amount. */
  void add(long bytes);

  default void release(long bytes) {
    add(-bytes);
  }

  /** Limits the caller's large reads. */
  ReadCapacity readCapacity();

  /** Whether the caller holds over half of the pool. The call should then take less at a time. */
  boolean holdsMost(Pool pool);

  /** Whether the call's connection is closed. The call is cancelled a little later. */
  boolean isDisconnected();

  /** Whether the call keeps a membership alive, like a heartbeat. No quota delays it. */
  default boolean keepsMembership() {
    return false;
  }

  /** Whether another node makes the call. Without security, this is only what the caller says. */
  default boolean isFromNode() {
    return false;
  }

  /** The port of the caller's end of the connection; 0 if it is not known. */
  default int remotePort() {
    return 0;
  }

  /** Whether nobody waits for a response. */
  boolean isOver();

  /** Keeps the heap charged until the work is done, even if the client cancels the call. */
  void keepUntil(CompletableFuture<?> work);

  /** Runs the task once, however the call ends. It must not block. */
  void whenEnded(Runnable task);
}
