package io.flotilla.client;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What has become of a scheduled event.
 *
 * @param partition where it waits, and is published
 * @param due when it is due; null if it never waited
 * @param offset null unless it is published
 */
public record ScheduleStatus(
    State state, int partition, @Nullable Instant due, @Nullable Long offset) {

  /** The stages of a scheduled event. */
  public enum State {
    /** It waits for its due time. */
    WAITING,
    /** It is in the topic. */
    PUBLISHED,
    /** It will not be published. */
    CANCELLED,
    /** It was never scheduled, or it was published or cancelled more than a day ago. */
    UNKNOWN
  }
}
