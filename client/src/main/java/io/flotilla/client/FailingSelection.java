package io.flotilla.client;

import io.flotilla.client.internal.common.Arguments;
import java.util.List;

/**
 * The failing events to retry or skip. One that a worker has now, or that is not failing, is left
 * out.
 *
 * @param topic their topic. With {@code allParked} it may be empty: all that the caller may read
 * @param topicId the expected id of the topic; 0: the topic that has this name now
 * @param events 1 to 1,000 events; empty with {@code allParked}
 * @param allParked all events that are parked
 */
public record FailingSelection(String topic, long topicId, List<At> events, boolean allParked) {

  /** The place of an event in the topic. */
  public record At(int partition, long offset) {}

  public FailingSelection {
    Arguments.notNull("topic", topic);
    Arguments.notNull("events", events);
    events = List.copyOf(events);
  }

  /** One event from {@link WorkGroups#listFailing}. */
  public static FailingSelection of(FailingEvent event) {
    At at = new At(event.partition().partition(), event.offset());
    return new FailingSelection(event.partition().topic(), event.topicId(), List.of(at), false);
  }

  /** Some events of a topic. */
  public static FailingSelection of(String topic, List<At> events) {
    return new FailingSelection(topic, 0, events, false);
  }

  /** All parked events of a topic, or of all topics if the name is empty. */
  public static FailingSelection parkedIn(String topic) {
    return new FailingSelection(topic, 0, List.of(), true);
  }
}
