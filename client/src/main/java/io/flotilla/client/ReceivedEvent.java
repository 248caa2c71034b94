package io.flotilla.client;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An event as it was read.
 *
 * @param topic its topic
 * @param partition its partition
 * @param offset its offset in the partition
 * @param timestamp when it happened, by the producer's clock
 * @param appendTime when the leader appended it, by the leader's clock
 * @param key null: it has none
 * @param value null: a tombstone
 * @param headers in the order in which the producer added them
 * @param origin which producer sent it; null: a producer without identity, or the event comes from
 *     a work group
 * @param deliveryAttempt in a work group: 1 for the first delivery, and one more for each that a
 *     worker may have begun. Otherwise 0. {@code equals} ignores it
 */
@SuppressWarnings("ArrayRecordComponent") // equality by content is written out below
public record ReceivedEvent(
    String topic,
    int partition,
    long offset,
    Instant timestamp,
    Instant appendTime,
    byte @Nullable [] key,
    byte @Nullable [] value,
    List<Header> headers,
    @Nullable Origin origin,
    int deliveryAttempt) {

  /**
   * The producer that sent an event, as the cluster knows it.
   *
   * @param producerId its id, 1 or higher
   * @param epoch increases each time a producer with the same name is opened, and after a timeout
   */
  public record Origin(long producerId, int epoch) {}

  /** An event of a producer without identity. */
  public ReceivedEvent(
      String topic,
      int partition,
      long offset,
      Instant timestamp,
      Instant appendTime,
      byte @Nullable [] key,
      byte @Nullable [] value,
      List<Header> headers) {
    this(topic, partition, offset, timestamp, appendTime, key, value, headers, null);
  }

  /** An event that does not come from a work group. */
  public ReceivedEvent(
      String topic,
      int partition,
      long offset,
      Instant timestamp,
      Instant appendTime,
      byte @Nullable [] key,
      byte @Nullable [] value,
      List<Header> headers,
      @Nullable Origin origin) {
    this(topic, partition, offset, timestamp, appendTime, key, value, headers, origin, 0);
  }

  public ReceivedEvent {
    headers = List.copyOf(headers);
  }

  /** Its topic and partition. */
  public TopicPartition topicPartition() {
    return new TopicPartition(topic, partition);
  }

  /** The key as UTF-8 text; null when there is none. */
  public @Nullable String keyText() {
    return key == null ? null : new String(key, StandardCharsets.UTF_8);
  }

  /** The value as UTF-8 text; null for a tombstone. */
  public @Nullable String valueText() {
    return value == null ? null : new String(value, StandardCharsets.UTF_8);
  }

  /** The value of the last header with this key; null if there is none. */
  public byte @Nullable [] header(String headerKey) {
    return Header.last(headers, headerKey).map(Header::value).orElse(null);
  }

  /** Like {@link #header}, as UTF-8 text. */
  public @Nullable String headerText(String headerKey) {
    return Header.last(headers, headerKey).map(Header::valueText).orElse(null);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ReceivedEvent that
        && topic.equals(that.topic)
        && partition == that.partition
        && offset == that.offset
        && timestamp.equals(that.timestamp)
        && appendTime.equals(that.appendTime)
        && Arrays.equals(key, that.key)
        && Arrays.equals(value, that.value)
        && headers.equals(that.headers)
        && Objects.equals(origin, that.origin);
  }

  @Override
  public int hashCode() {
    return 31 * (31 * topic.hashCode() + partition) + Long.hashCode(offset);
  }

  @Override
  public String toString() {
    return topic + "-" + partition + "@" + offset;
  }
}
