package io.flotilla.node.partition;

/** A registration that can be cancelled. */
@FunctionalInterface
public interface Waiter {
  /** Forgets the signal; it may be in flight already. */
  void cancel();
}
