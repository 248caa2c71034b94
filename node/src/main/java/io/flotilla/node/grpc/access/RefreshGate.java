package io.flotilla.node.grpc.access;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import java.time.Duration;

/**
 * A token may be newer than what this node has heard. This lets unknown tokens make the node ask
 * for newer metadata, but once a second at most: anybody can invent them. Thread-safe.
 */
final class RefreshGate {

  private static final Duration EVERY = Duration.ofSeconds(1);

  private final Time time;
  private long nextNanos; // guarded by this

  RefreshGate(Time time) {
    this.time = time;
    this.nextNanos = time.nanos();
  }

  /** Refuses with THROTTLED unless the node may ask now. */
  synchronized void pass() { // guards nextNanos
    long now = time.nanos();
    if (nextNanos - now > 0) {
      throw FlotillaException.throttled(
          "this node has not heard of the token yet", Duration.ofNanos(nextNanos - now));
    }
    nextNanos = now + EVERY.toNanos();
  }
}
