package io.flotilla.cluster.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Cleanup;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.client.TopicSettings;
import java.time.Duration;
import java.util.BitSet;
import java.util.SplittableRandom;

/**
 * A topic of a {@link BulkLoad}. Each event follows from its partition and offset, so the topic can
 * be checked without a history. Immutable.
 *
 * @param eventsPerSecond in all partitions together; an even number
 * @param kept each partition is filled with so many events, and must never have fewer. If it is
 *     compacted, this is the number of its keys
 */
public record BulkTopic(
    String name, TopicSettings settings, int valueBytes, int eventsPerSecond, int kept) {
  static final int PARTITIONS = 3;

  private boolean compacted() {
    return settings.cleanup() == Cleanup.COMPACT;
  }

  /** Each key once, and then random ones. */
  private int key(long offset) {
    return offset < kept ? (int) offset : new SplittableRandom(offset).nextInt(kept);
  }

  /** Its value cannot be compressed. */
  Event event(int partition, long offset) {
    byte[] value = new byte[valueBytes];
    new SplittableRandom(((long) name.hashCode() << 32) + offset * PARTITIONS + partition)
        .nextBytes(value);
    return Event.of(compacted() ? partition + "-" + key(offset) : null, value);
  }

  /** Reads a partition that got so many events. Fails if one is wrong, or is missing too early. */
  void check(FlotillaClient client, int partition, long end) {
    BitSet found = read(client, partition);
    assertThat((long) found.length()).as("the end of %s-%d", name, partition).isEqualTo(end);
    long start = compacted() ? 0 : Math.min(found.nextSetBit(0), end - kept);
    BitSet newerKeys = new BitSet();
    for (int offset = found.length() - 1; offset >= start; offset--) {
      boolean superseded = compacted() && newerKeys.get(key(offset));
      if (!found.get(offset) && !superseded) {
        throw new AssertionError(name + "-" + partition + " has lost offset " + offset);
      }
      if (compacted()) {
        newerKeys.set(key(offset));
      }
    }
    System.out.printf(
        "  %s-%d has %d of %d events, and lacks none%n", name, partition, found.cardinality(), end);
  }

  private BitSet read(FlotillaClient client, int partition) {
    BitSet found = new BitSet();
    SubscribeOptions all =
        SubscribeOptions.builder()
            .topic(name)
            .partitions(partition)
            .from(StartPosition.earliest())
            .untilEnd(true)
            .build();
    long deadline = System.nanoTime() + BulkLoad.WAIT_MAX.toNanos();
    try (Subscriber subscriber = client.subscribe(all)) {
      while (!subscriber.atEnd()) {
        assertThat(System.nanoTime() < deadline).as("%s is read in time", name).isTrue();
        for (ReceivedEvent read : subscriber.poll(Duration.ofSeconds(1))) {
          if (read.offset() < found.length()
              || !event(partition, read.offset()).equals(Event.of(read.key(), read.value()))) {
            throw new AssertionError("a wrong event, or one out of order: " + read);
          }
          found.set(Math.toIntExact(read.offset()));
        }
      }
    }
    return found;
  }
}
