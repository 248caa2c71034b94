package io.flotilla.node.controller;

import java.time.Duration;

/**
 * A node's liveness and free disk space. Immutable.
 *
 * @param silent for how long it has not answered; zero: it answers
 * @param answering for how long it has answered without a gap
 * @param isNew it has just joined the cluster
 * @param spareBytes what its disk takes until it is full
 */
record NodeState(
    boolean drained,
    boolean full,
    Duration silent,
    Duration answering,
    boolean isNew,
    long spareBytes) {

  NodeState(boolean drained, boolean full, Duration silent, Duration answering) {
    this(drained, full, silent, answering, false, Long.MAX_VALUE);
  }

  NodeState asIfDrained(boolean is) {
    return new NodeState(is, full, silent, answering, isNew, spareBytes);
  }

  boolean answers() {
    return silent.isZero();
  }
}
