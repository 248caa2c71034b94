package io.flotilla.client;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads the events of a topic, in order within each partition. No event is skipped or delivered
 * twice, even when connections are lost or leaders change. Use it from one thread; any thread may
 * call {@code close}.
 *
 * <p>{@code poll} throws non-retriable errors as a {@link FlotillaClientException}, after it has
 * returned the events before the error. These are OFFSET_OUT_OF_RANGE, TOPIC_NOT_FOUND,
 * WRONG_TOPIC_INCARNATION, and kind DATA_LOSS for a batch that does not match its checksum.
 */
public interface Subscriber extends AutoCloseable {

  /**
   * Returns the next events, 1,000 at most. Returns at least one, unless the timeout passes, the
   * end is reached or the subscriber is closed.
   */
  default List<ReceivedEvent> poll(Duration timeout) {
    return poll(timeout, Integer.MAX_VALUE);
  }

  /**
   * Like {@link #poll(Duration)}, but returns at most {@code eventsMax} events. Later polls return
   * the rest.
   */
  List<ReceivedEvent> poll(Duration timeout, int eventsMax);

  /** Passes every event to the consumer until the end is reached or the subscriber is closed. */
  void forEach(Consumer<ReceivedEvent> consumer);

  /**
   * With {@code untilEnd} or {@code maxEvents}: whether all requested events have been delivered.
   */
  boolean atEnd();

  /**
   * The next offset to read in each partition, after the last delivered event. Pass it to {@link
   * SubscribeOptions.Builder#resume(Positions)} to resume later.
   */
  Positions positions();

  /**
   * How many offsets were skipped because retention had removed them before they were read; see
   * {@link SubscribeOptions#passOverRemoved}.
   */
  long missed();

  @Override
  void close();
}
