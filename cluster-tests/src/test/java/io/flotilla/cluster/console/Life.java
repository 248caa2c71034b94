package io.flotilla.cluster.console;

import io.flotilla.client.Admin;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Position;
import io.flotilla.client.Producer;
import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicPartition;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Test data for the console: a topic of 500 events with ten keys, a group that stopped in the
 * middle of it, and a group with a member. Not thread-safe.
 */
final class Life implements AutoCloseable {
  private static final int EVENTS = 500;
  private static final int KEYS = 10;
  private static final Duration JOIN_MAX = Duration.ofSeconds(10);
  private static final Duration POLL = Duration.ofSeconds(2);

  static final String TOPIC = "orders";
  static final int PARTITIONS = 6;

  /** The timestamp of the first event. Each later event adds a millisecond. */
  static final Instant BEGAN = Instant.parse("2026-01-01T00:00:00Z");

  /** An event, its position, and its index in publishing order. */
  record Known(int partition, long offset, int number, String key) {}

  private final List<Known> known = new ArrayList<>();
  private final FlotillaClient client;
  private final GroupConsumer member;

  Life(TestCluster cluster) {
    client = FlotillaClient.connect(cluster.servers());
    Admin admin = client.admin();
    admin.createTopic(NewTopic.of(TOPIC, PARTITIONS));
    publish();
    commitBilling(2);
    member =
        client.join(
            GroupOptions.builder()
                .group("mailers")
                .topics(TOPIC)
                .clientId("mailer-1")
                .maxPollInterval(Duration.ofHours(1)) // It stays a member without polling.
                .from(StartPosition.earliest())
                .build());
    member.poll(JOIN_MAX);
    member.commit();
  }

  /** Commits 1/divisor of each partition for the billing group. */
  private void commitBilling(int divisor) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    client
        .admin()
        .listOffsets(TOPIC, StartPosition.latest())
        .forEach(
            end -> {
              Long offset = end.offset();
              if (offset != null) {
                offsets.put(new TopicPartition(TOPIC, end.partition()), offset / divisor);
              }
            });
    client.admin().commitOffsets("billing", offsets);
  }

  /** Removes all lag. Otherwise the console would mention it in its healthy status. */
  void catchUp() {
    commitBilling(1);
    while (!member.poll(POLL).isEmpty()) {
      member.commit();
    }
  }

  private void publish() {
    List<CompletableFuture<Position>> sent = new ArrayList<>();
    try (Producer producer = client.producer()) {
      for (int i = 0; i < EVENTS; i++) {
        String value = "{\"order\":%d,\"text\":\"Chloé liked your photo.\"}".formatted(i);
        Event event =
            Event.of("customer-" + i % KEYS, value)
                .withHeader("trace", "t-" + i)
                .withTimestamp(BEGAN.plusMillis(i));
        sent.add(producer.publish(TOPIC, event));
      }
    }
    for (int i = 0; i < EVENTS; i++) {
      Position at = sent.get(i).join();
      known.add(new Known(at.partition(), at.offset(), i, "customer-" + i % KEYS));
    }
  }

  /** Deletes a temporary topic. */
  void forget(String topic) {
    client.admin().deleteTopic(topic);
  }

  /** All events of the topic. */
  List<Known> known() {
    return List.copyOf(known);
  }

  @Override
  public void close() {
    member.close();
    client.close();
  }
}
