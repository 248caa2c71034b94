package io.flotilla.node.partition;

/** A handle to cancel a reader's wait for new events. */
@FunctionalInterface
interface Waiter {
  /** Cancels the signal. It may already be in flight. */
  void cancel();

  /** Whether it still waits for the event at this offset. */
  default boolean isWaitingAt(long offset) {
    return false;
  }
}
