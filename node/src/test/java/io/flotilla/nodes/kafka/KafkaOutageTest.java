package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.nodes.fixture.ClusterFixture;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The only replica of a partition is down. Clients go on with the others. */
@Tag("campaign")
class KafkaOutageTest {

  private static final Duration SOON = Duration.ofSeconds(60);
  private static final List<String> PROTOCOLS = List.of("classic", "consumer");

  private final List<String> read = new ArrayList<>();

  @Test
  void theOutageOfAPartitionStaysItsOwn(@TempDir Path dir) throws Exception {
    try (var cluster = new KafkaCluster(3, dir);
        var admin = cluster.admin()) {
      admin.createTopics(List.of(new NewTopic("t", 3, (short) 1))).all().get();
      try (var producer = cluster.producer()) {
        for (int i = 0; i < 3; i++) {
          producer.send(new ProducerRecord<>("t", i, null, "committed")).get();
          producer.send(new ProducerRecord<>("t", i, null, "p" + i)).get();
          var offset = Map.of(new TopicPartition("t", i), new OffsetAndMetadata(1));
          for (String group : PROTOCOLS) {
            admin.alterConsumerGroupOffsets(group, offset).all().get();
          }
        }
      }
      int away =
          admin
              .describeTopics(List.of("t"))
              .allTopicNames()
              .get()
              .values()
              .iterator()
              .next()
              .partitions()
              .get(0)
              .leader()
              .id();
      cluster.nodes.stop(away);

      try (var a = consumer(cluster, "classic");
          var b = consumer(cluster, "consumer")) {
        pollUntil(List.of(a, b), () -> read.size() >= 4);
        assertThat(read).containsExactlyInAnyOrder("p1", "p1", "p2", "p2");
        a.commitSync();
        b.commitSync();
        assertThat(admin.listConsumerGroupOffsets("classic").partitionsToOffsetAndMetadata().get())
            .hasSize(2);
        var named =
            new ListConsumerGroupOffsetsSpec().topicPartitions(List.of(new TopicPartition("t", 0)));
        var listed =
            admin.listConsumerGroupOffsets(
                Map.of("classic", named), new ListConsumerGroupOffsetsOptions().timeoutMs(500));
        assertThatThrownBy(listed.all()::get)
            .as("never \"no offset\"")
            .hasMessageContaining("Timeout");
        assertThatLibrdkafkaWouldAskAgain(cluster.singlePort(away % 3 + 1));
        publishWithoutKeys(cluster, away % 3 + 1);

        cluster.nodes.restart(away);
        pollUntil(List.of(a, b), () -> Collections.frequency(read, "p0") == 2);
        assertThat(read).doesNotContain("committed");
      }
    }
  }

  private static void publishWithoutKeys(KafkaCluster cluster, int node) {
    var stub =
        ProducerServiceGrpc.newBlockingStub(cluster.nodes.channel(node))
            .withDeadlineAfter(30, TimeUnit.SECONDS);
    var request = PublishRequest.newBuilder().setTopic("t").addEvents(ClusterFixture.event("v"));
    try (var client = FlotillaClient.connect(String.join(",", cluster.nodes.servers()))) {
      client.admin().describeTopic("t");
      for (int i = 0; i < 20; i++) {
        assertThat(stub.publish(request.build()).getPositions(0).getPartition()).isPositive();
      }
      for (int i = 0; i < 20; i++) {
        assertThat(client.producer().publish("t", Event.of("v"))).succeedsWithin(SOON);
      }
    }
  }

  private static KafkaConsumer<String, String> consumer(KafkaCluster cluster, String protocol) {
    var consumer =
        cluster.consumer(
            "group.id", protocol, "group.protocol", protocol, "auto.offset.reset", "none");
    consumer.subscribe(List.of("t"));
    return consumer;
  }

  private void pollUntil(List<KafkaConsumer<String, String>> consumers, BooleanSupplier done) {
    await()
        .pollInSameThread()
        .atMost(SOON)
        .until(
            () -> {
              consumers.forEach(
                  one ->
                      one.poll(Duration.ofMillis(100)).forEach(event -> read.add(event.value())));
              return done.getAsBoolean();
            });
  }

  private static void assertThatLibrdkafkaWouldAskAgain(int port) throws IOException {
    var topic =
        new OffsetFetchRequestData.OffsetFetchRequestTopic()
            .setName("t")
            .setPartitionIndexes(List.of(0, 1));
    var fetch = new OffsetFetchRequestData().setGroupId("classic").setTopics(List.of(topic));
    try (RawClient client = new RawClient(port)) {
      var failed = client.call(7, fetch, OffsetFetchResponseData.class);
      assertThat(failed.errorCode()).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
      assertThat(failed.topics().get(0).partitions())
          .allMatch(one -> one.errorCode() == Errors.UNSTABLE_OFFSET_COMMIT.code())
          .map(one -> one.committedOffset())
          .containsExactly(-1_000L, -1_000L);
    }
  }
}
