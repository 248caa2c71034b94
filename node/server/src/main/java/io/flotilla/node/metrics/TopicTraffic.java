package io.flotilla.node.metrics;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the traffic published to a topic and delivered from it, in this node's partitions. A batch
 * is counted on the node that appends it. A delivered event is counted on the node that reads it
 * from its replica. Recording only increments counters. Thread-safe.
 */
public final class TopicTraffic {

  private final TrafficMeters meters;
  private final LongAdder publishedEvents = new LongAdder();
  private final LongAdder publishedBytes = new LongAdder();
  private final LongAdder deliveredEvents = new LongAdder();
  private final LongAdder deliveredBytes = new LongAdder();

  TopicTraffic(TrafficMeters meters) {
    this.meters = meters;
  }

  /** Records a batch that was appended on this node and is not a duplicate. */
  public void published(int events, long bytes, long nanos) {
    publishedEvents.add(events);
    publishedBytes.add(bytes);
    meters.published(events, nanos);
  }

  /** Records events that were delivered to a reader. */
  public void delivered(long events, long bytes) {
    deliveredEvents.add(events);
    deliveredBytes.add(bytes);
  }

  /** Records bytes that were sent to a Kafka consumer. */
  public void fetched(TrafficMeters.Rack rack, long bytes) {
    meters.fetched(rack, bytes);
  }

  /** Records the time from an event's append to its delivery to a waiting reader. */
  public void arrived(long ageMs) {
    meters.endToEnd().record(Math.max(0, ageMs), TimeUnit.MILLISECONDS);
  }

  Sum sum() {
    return new Sum(
        publishedEvents.sum(), publishedBytes.sum(), deliveredEvents.sum(), deliveredBytes.sum());
  }

  /** A snapshot of the counters. */
  record Sum(long publishedEvents, long publishedBytes, long deliveredEvents, long deliveredBytes) {

    static final Sum NONE = new Sum(0, 0, 0, 0);

    Sum plus(Sum other) {
      return new Sum(
          publishedEvents + other.publishedEvents,
          publishedBytes + other.publishedBytes,
          deliveredEvents + other.deliveredEvents,
          deliveredBytes + other.deliveredBytes);
    }

    Sum minus(Sum other) {
      return new Sum(
          publishedEvents - other.publishedEvents,
          publishedBytes - other.publishedBytes,
          deliveredEvents - other.deliveredEvents,
          deliveredBytes - other.deliveredBytes);
    }

    long bytes() {
      return publishedBytes + deliveredBytes;
    }
  }
}
