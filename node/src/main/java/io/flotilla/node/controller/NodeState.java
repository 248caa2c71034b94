package io.flotilla.node.controller;

import java.time.Duration;

/**
 * How a node is. Immutable.
 *
 * @param silent for how long it has not answered; zero: it answers
 * @param answering for how long it has answered without a gap
 */
record NodeState(boolean drained, boolean full, Duration silent, Duration answering) {

  boolean answers() {
    return silent.isZero();
  }
}
