package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.flotilla.client.Cleanup;
import io.flotilla.client.Compression;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Position;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerOptions;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.client.TopicSettings;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.FileChanges;
import io.flotilla.cluster.workload.Rejection;
import io.flotilla.nodes.fixture.Readers;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.DescribeGroupRequest;
import io.flotilla.proto.v1.DescribeTopicRequest;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.TrimPartitionRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Compaction keeps the last event of each key on all replicas, even when a leader is killed. */
@Tag("long")
class CompactedTopicTest {
  private static final TopicSettings COMPACTED =
      TopicSettings.NONE
          .withCleanup(Cleanup.COMPACT)
          .withCompactionLagMin(Duration.ZERO)
          .withCompactionDirtyPercent(1);

  @RegisterExtension
  static final TestCluster cluster = TestCluster.of(3).with("topics:\n  cleanup-interval: 500ms");

  @Test
  void fileHistoryCompactsToOneEventPerFileThoughALeaderDies() {
    List<Event> history = FileChanges.load();
    Map<String, String> last = new HashMap<>();
    history.forEach(e -> last.put(FileChanges.text(e.key()), FileChanges.text(e.value())));
    create("files", 3, COMPACTED);

    publish("files", history.subList(0, 60_000));
    int leader = cluster.awaitLeader("files", 0);
    cluster.kill(leader);
    publish("files", history.subList(60_000, history.size()));
    cluster.start(leader);
    cluster.awaitReady();

    List<ReceivedEvent> left =
        await("one event a file is left")
            .atMost(SOON)
            .pollInterval(Duration.ofSeconds(1)) // Each read slows the compaction.
            .until(() -> read("files"), events -> events.size() == FileChanges.KEYS);
    Map<String, String> found = new HashMap<>();
    left.forEach(e -> found.put(e.keyText(), e.valueText()));
    assertThat(found).isEqualTo(last);
    Map<Integer, Long> offsets = new HashMap<>();
    for (ReceivedEvent event : left) {
      assertThat(event.offset()).isGreaterThan(offsets.getOrDefault(event.partition(), -1L));
      offsets.put(event.partition(), event.offset());
    }
    cluster.awaitCaughtUp();
    cluster.flotilla("verify", "files").succeeded();
  }

  /**
   * Use case: a consumer group reads a compacted topic to the end. The last event was a tombstone
   * that has been removed.
   */
  @Test
  void aTombstoneDeletesItsKeyThenExpiresAndLeavesNoLag() {
    create("users", 1, COMPACTED.withTombstoneRetention(Duration.ofSeconds(2)));
    publish("users", List.of(Event.of("1", "Emma"), Event.of("2", "Bruno")));
    cluster
        .flotilla("subscribe", "users", "--group", "readers", "--from", "earliest", "-n", "2")
        .succeeded();
    publish("users", List.of(Event.tombstone("1")));
    assertThat(lag("readers")).isEqualTo(1);

    Await.until("only Bruno is left", SOON, () -> read("users").size() == 1);
    assertThat(read("users").get(0).valueText()).isEqualTo("Bruno");
    assertThat(read("users").get(0).offset()).isEqualTo(1);
    Await.until("nothing waits for the group", SOON, () -> lag("readers") == 0);
  }

  /** The group's lag in its only partition. */
  private static long lag(String group) {
    return cluster
        .anyWire()
        .groups()
        .describeGroup(DescribeGroupRequest.newBuilder().setGroup(group).build())
        .getGroup()
        .getPartitions(0)
        .getLagEvents();
  }

  @Test
  void eventsWithoutAKeyAreRejectedOnEveryPath() {
    create("keyed", 1, COMPACTED);
    PublishRequest keyless =
        PublishRequest.newBuilder()
            .setTopic("keyed")
            .addEvents(
                io.flotilla.proto.types.v1.Event.newBuilder()
                    .setValue(ByteString.copyFromUtf8("whose?")))
            .build();
    for (int node : cluster.ids().toList()) {
      assertThat(Rejection.of(() -> cluster.wire(node).producer().publish(keyless)).reason())
          .isEqualTo(ErrorReason.ERROR_REASON_MISSING_KEY);
    }
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        Producer producer = producer(client)) {
      assertThat(producer.publish("keyed", Event.of("whose?")))
          .failsWithin(SOON)
          .withThrowableThat()
          .withMessageContaining("has no key");
    }
    assertThat(read("keyed")).isEmpty();
  }

  @Test
  void aCompactedTopicCanBeTrimmedOnlyIfItAlsoHasRetention() {
    create("kept", 1, COMPACTED);
    publish("kept", List.of(Event.of("1", "Emma")));
    TrimPartitionRequest all =
        TrimPartitionRequest.newBuilder().setTopic("kept").setBeforeOffset(-1).build();
    assertThat(Rejection.of(() -> cluster.anyWire().admin().trimPartition(all)).reason())
        .isEqualTo(ErrorReason.ERROR_REASON_POLICY_VIOLATION);

    cluster.flotilla("topic", "alter", "kept", "--set", "cleanup=both").succeeded();
    // The command line asked one node; the others learn of it a moment later.
    for (int node : cluster.ids().toList()) {
      Await.until(
          "node " + node + " knows", SOON, () -> cleanup("kept", node).equals("CLEANUP_BOTH"));
    }
    assertThat(cluster.anyWire().admin().trimPartition(all).getLogStartOffset()).isEqualTo(1);
  }

  private static String cleanup(String topic, int node) {
    DescribeTopicRequest asked = DescribeTopicRequest.newBuilder().setTopic(topic).build();
    return cluster
        .wire(node)
        .admin()
        .describeTopic(asked)
        .getTopic()
        .getSettings()
        .getCleanup()
        .name();
  }

  private static void create(String topic, int partitions, TopicSettings settings) {
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      client.admin().createTopic(NewTopic.of(topic, partitions).withSettings(settings));
    }
    cluster.awaitLeader(topic, 0);
  }

  private static Producer producer(FlotillaClient client) {
    return client.producer(ProducerOptions.builder().compression(Compression.ZSTD).build());
  }

  private static void publish(String topic, List<Event> events) {
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        Producer producer = producer(client)) {
      List<CompletableFuture<Position>> sent =
          events.stream().map(event -> producer.publish(topic, event)).toList();
      sent.forEach(CompletableFuture::join);
    }
  }

  /** Stops at one event more than any test expects. */
  private static List<ReceivedEvent> read(String topic) {
    SubscribeOptions options = Readers.wholeTopic(topic).maxEvents(FileChanges.KEYS + 1).build();
    List<ReceivedEvent> events = new ArrayList<>();
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        Subscriber subscriber = client.subscribe(options)) {
      subscriber.forEach(events::add);
    }
    return events;
  }
}
