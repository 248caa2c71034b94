package io.flotilla.client;

import java.time.Duration;

/**
 * Whether a consumer can work, for health checks. Immutable.
 *
 * @param state the worst state of its partitions, its commits and its membership
 * @param duration how long the problem has lasted; zero if there is none
 * @param problem what fails, on which server, and why; empty if nothing does
 */
public record ConsumerHealth(State state, Duration duration, String problem) {

  /** The states, from best to worst. */
  public enum State {
    /** Nothing fails. There may be no events to read. */
    WORKING,
    /** The cluster has not responded yet. */
    STARTING,
    /** Something fails, and the consumer keeps trying. A few seconds are normal in an election. */
    RETRYING,
    /** The member is not in its group until the application polls again. */
    STALLED,
    /** Something has failed permanently. {@code poll} throws the error. */
    FAILED,
    /** The consumer was closed. */
    CLOSED
  }
}
