package io.flotilla.client;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * An open event of a work group that has had an attempt. Later events of its key wait for it,
 * unless the group is unordered.
 *
 * @param partition its topic and partition
 * @param topicId the topic's id
 * @param offset its offset
 * @param key the first 200 bytes of its key; null: it has none, or it could not be read
 * @param state what it waits for
 * @param deliveryAttempts the deliveries that have ended without an ack
 * @param failedAttempts those that count against the worker's maximum
 * @param nextAttempt when it is due again; null: now, or never if it is parked
 * @param reason why its last attempt failed. A worker wrote it, so escape it before printing
 * @param deadLetterError why it could not be copied to the dead-letter topic; empty: that has not
 *     failed
 */
@SuppressWarnings("ArrayRecordComponent")
public record FailingEvent(
    TopicPartition partition,
    long topicId,
    long offset,
    byte @Nullable [] key,
    State state,
    int deliveryAttempts,
    int failedAttempts,
    @Nullable Instant nextAttempt,
    String reason,
    String deadLetterError) {

  /** What a failing event waits for. */
  public enum State {
    /** A state that this client version does not support. */
    UNKNOWN,
    /** For its next attempt. */
    WAITING,
    /** For the answer of a worker that has it now. */
    LEASED,
    /** For an operator, who retries or skips it. */
    PARKED,
    /** It is parked until a worker with a dead-letter topic has copied it there. */
    DEAD_LETTERING
  }
}
