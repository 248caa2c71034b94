package io.flotilla.cluster.check;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the workers of one group and a scheduling client wrote down, and the final content of the
 * topics. All events of the group's topic have been settled, and no scheduled event waits. Times
 * are {@code System.nanoTime}.
 *
 * @param maxAttempts of all workers
 * @param backoff the shortest of all workers
 * @param events the group's topic, each partition in order. Each value is unique
 */
public record WorkHistory(
    int maxAttempts,
    Duration backoff,
    List<Stored> events,
    List<DeadLetter> deadLetters,
    List<Run> runs,
    List<Call> calls) {

  /** An event in the group's topic. */
  public record Stored(int partition, long offset, String key, String value) {
    @Override
    public String toString() {
      return partition + "@" + offset + " (" + key + ": " + value + ")";
    }
  }

  /**
   * A copy in the dead-letter topic.
   *
   * @param original by the copy's headers, key and value
   */
  public record DeadLetter(Stored original, int deliveries) {}

  /** How a worker answered. */
  public enum Answer {
    ACK,
    NACK,
    /** It was killed first. */
    NONE
  }

  /**
   * A worker processed an event.
   *
   * @param leasedUntilNanos its lease has not expired before this
   * @param endedNanos before it sent its answer
   * @param confirmedNanos when it learnt that the answer had succeeded; null if it never did
   * @param expired it was told that the lease had ended
   */
  public record Run(
      String worker,
      Stored event,
      int attempt,
      long beganNanos,
      long leasedUntilNanos,
      long endedNanos,
      Answer answer,
      @Nullable Long confirmedNanos,
      boolean expired) {

    boolean isConfirmed(Answer kind) {
      return answer == kind && confirmedNanos != null;
    }
  }

  /** What a call returned about a scheduled event. */
  public enum State {
    WAITING,
    PUBLISHED,
    CANCELLED,
    UNKNOWN,
    /** The call failed, and may have had its effect. */
    NO_RESPONSE
  }

  /**
   * A call to schedule or cancel an event. One client makes them, one after the other.
   *
   * @param id also the event's value
   * @param dueNanos the earliest time at which the event may be published
   * @param offset -1 unless it is published
   */
  public record Call(
      String id,
      boolean cancels,
      long dueNanos,
      long completedNanos,
      State state,
      int partition,
      long offset) {}
}
