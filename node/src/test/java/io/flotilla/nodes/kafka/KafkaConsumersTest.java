package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.FlotillaClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's consumers of both protocols share a topic, on three nodes. */
@Tag("long")
class KafkaConsumersTest {
  private static final int PARTITIONS = 4;
  @AutoClose private static KafkaCluster cluster;
  private static Admin admin;

  private final List<String> read = new ArrayList<>();
  private final List<TopicPartition> revoked = new ArrayList<>();
  private final ConsumerRebalanceListener listener =
      new ConsumerRebalanceListener() {
        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
          revoked.addAll(partitions);
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
      };

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    cluster = new KafkaCluster(3, dir);
    admin = cluster.own(cluster.admin());
  }

  private KafkaConsumer<String, String> consumer(String group, String protocol, String servers) {
    List<Object> settings =
        new ArrayList<>(
            List.of(
                "group.id",
                group,
                "group.protocol",
                protocol,
                "bootstrap.servers",
                servers,
                "auto.offset.reset",
                "earliest",
                "enable.auto.commit",
                false));
    if (protocol.equals("classic")) {
      settings.addAll(
          List.of(
              "partition.assignment.strategy",
              CooperativeStickyAssignor.class.getName(),
              "heartbeat.interval.ms",
              200));
    }
    KafkaConsumer<String, String> consumer = cluster.consumer(settings.toArray());
    if (protocol.equals("classic")) {
      consumer.subscribe(List.of(group + "-t"), listener);
    } else {
      consumer.subscribe(new SubscriptionPattern(group + "-.*"), listener);
    }
    return consumer;
  }

  private void pollUntil(List<KafkaConsumer<String, String>> consumers, BooleanSupplier done) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofSeconds(40))
        .until(() -> {
          consumers.forEach(
              one -> one.poll(Duration.ofMillis(20)).forEach(event -> read.add(event.value())));
          return done.getAsBoolean();
        });
  }

  /** Reported in https://github.com/confluentinc/librdkafka/issues/5586 */
  @Test
  void anotherNodeThanTheCoordinatorMakesLibrdkafkaAskForItsOffsetsAgain() throws Exception {
    var fetch = new OffsetFetchRequestData().setGroupId("moved").setRequireStable(true);
    var topic = new OffsetFetchRequestTopic().setName("t");
    fetch.topics().add(topic);
    List<OffsetFetchResponseData> answers = new ArrayList<>();
    for (int node = 1; node <= 3; node++) {
      try (var client = new RawClient(cluster.port(node))) {
        topic.setPartitionIndexes(List.of(0));
        var likeSarama = client.call(7, fetch, OffsetFetchResponseData.class);
        if (likeSarama.errorCode() == Errors.NOT_COORDINATOR.code()) {
          assertThat(likeSarama.topics()).isEmpty();
        }
        topic.setPartitionIndexes(List.of(0, 1));
        answers.add(client.call(7, fetch, OffsetFetchResponseData.class));
      }
    }

    assertThat(answers)
        .filteredOn(one -> one.errorCode() == Errors.NOT_COORDINATOR.code())
        .isNotEmpty()
        .map(one -> one.topics().getFirst().partitions().getFirst().errorCode())
        .containsOnly(Errors.UNSTABLE_OFFSET_COMMIT.code());
  }

  @Test
  void aMemberWithoutACommitGoesOnAlthoughTheLeaderMovesBetweenItsRequests() throws Exception {
    admin.createTopics(List.of(new NewTopic("moved", PARTITIONS, (short) 3))).all().get();
    publish("moved", "old");
    var first = new TopicPartition("moved", 0);
    for (int start = 0; start < 2; start++) {
      try (var member = cluster.consumer("group.id", "moved", "enable.auto.commit", false);
          var client = FlotillaClient.connect(cluster.nodes.servers().getFirst())) {
        member.subscribe(
            List.of("moved"),
            new ConsumerRebalanceListener() {
              @Override
              public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

              @Override
              public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                assertThat(member.committed(Set.of(first)).values()).containsOnlyNulls();
                int leader = Records.leader(cluster, "moved", 1, 2, 3);
                client.admin().moveLeader("moved", 0, leader % 3 + 1, false);
                read.add("position " + member.position(first));
              }
            });
        long fresh = (long) start * PARTITIONS;
        pollUntil(
            List.of(member),
            () ->
                !member.assignment().isEmpty()
                    && read.stream().filter(one -> one.startsWith("new")).count() == fresh);
        if (start == 1) {
          member.commitSync();
        }
        client
            .admin()
            .moveLeader("moved", 0, Records.leader(cluster, "moved", 1, 2, 3) % 3 + 1, false);
        assertThat(member.endOffsets(Set.of(first)))
            .as("once it has committed")
            .containsValue(start + 1L);
      }
      publish("moved", "new");
    }
    assertThat(read).filteredOn(one -> one.startsWith("position")).containsOnly("position 1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberWithoutACommitGoesOnAlthoughItsOffsetWasAskedForBefore(boolean byMonitor)
      throws Exception {
    String name = "asked-" + byMonitor;
    admin.createTopics(List.of(new NewTopic(name, PARTITIONS, (short) 3))).all().get();
    publish(name, "old");
    var first = new TopicPartition(name, 0);
    Object[] settings = {"group.id", name, "enable.auto.commit", false};
    for (long end = 1; end <= 2; end++) {
      long expectedEnd = end;
      try (var member = cluster.consumer(settings);
          var monitor = cluster.consumer(settings)) {
        member.subscribe(
            List.of(name),
            new ConsumerRebalanceListener() {
              @Override
              public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

              @Override
              public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                var asking = byMonitor ? monitor : member;
                assertThat(asking.committed(Set.of(first)).values()).containsOnlyNulls();
                if (byMonitor) {
                  assertThat(monitor.endOffsets(Set.of(first))).containsValue(expectedEnd);
                }
                assertThat(asking.beginningOffsets(Set.of(first))).containsValue(0L);
                assertThat(member.committed(Set.of(first)).values()).containsOnlyNulls();
                assertThat(member.position(first)).isEqualTo(1);
                assertThat(monitor.committed(Set.of(first)).values()).containsOnlyNulls();
                assertThat(monitor.endOffsets(Set.of(first))).containsValue(expectedEnd);
              }
            });
        read.clear();
        pollUntil(
            List.of(member),
            () -> !member.assignment().isEmpty() && read.size() == PARTITIONS * (expectedEnd - 1));
        assertThat(member.endOffsets(Set.of(first))).containsValue(expectedEnd);
      }
      publish(name, "new");
    }
  }

  private static void publish(String topic, String prefix) throws Exception {
    try (var producer = cluster.producer()) {
      for (int i = 0; i < PARTITIONS; i++) {
        producer.send(new ProducerRecord<>(topic, i, null, prefix + i)).get();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void membersSharePartitionsAndOutliveTheirCoordinatorWithoutARebalance(String protocol)
      throws Exception {
    String group = protocol;
    String topic = group + "-t";
    admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 3))).all().get();
    publish(topic, "a");
    int leader;
    try (RawClient client = new RawClient(cluster.port(1))) {
      leader = RawMember.coordinator(client, group);
    }
    String forwarding = KafkaCluster.HOST + ":" + cluster.singlePort(leader % 3 + 1);
    try (var a = consumer(group, protocol, cluster.servers());
        var b = consumer(group, protocol, forwarding)) {
      pollUntil(List.of(a), () -> read.size() == PARTITIONS);
      a.commitSync();
      pollUntil(List.of(a, b), () -> a.assignment().size() == 2 && b.assignment().size() == 2);
      // Each member learns the last generation in a poll of its own.
      pollUntil(
          List.of(a, b),
          () -> a.groupMetadata().generationId() == b.groupMetadata().generationId());
      assertThat(revoked).hasSize(2);

      var members =
          admin
              .describeConsumerGroups(List.of(group))
              .all()
              .get()
              .values()
              .iterator()
              .next()
              .members();
      assertThat(members)
          .map(one -> one.assignment().topicPartitions())
          .containsExactlyInAnyOrder(a.assignment(), b.assignment());
      assertThat(cluster.nodes.flotilla(0, "group", "describe", group, "-o", "json"))
          .contains("kafka-" + protocol, topic + "-3", "has caught up");
      int generation = a.groupMetadata().generationId();

      cluster.nodes.kill(leader);
      try {
        publish(topic, "b");
        pollUntil(List.of(a, b), () -> read.size() >= 2 * PARTITIONS);
        assertThat(cluster.nodes.flotilla(0, "group", "describe", group))
            .contains("behind (4 events)");
        TopicPartition rewound = a.assignment().iterator().next();
        a.commitSync(Map.of(rewound, new OffsetAndMetadata(0)));
        assertThat(a.committed(Set.of(rewound))).containsValue(new OffsetAndMetadata(0));
        a.commitSync();
        b.commitSync();

        assertThat(read).doesNotHaveDuplicates();
        assertThat(revoked).hasSize(2);
        assertThat(a.groupMetadata().generationId()).isEqualTo(generation);
      } finally {
        cluster.nodes.restart(leader); // The next test needs all nodes.
      }
    }
    assertThat(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().values())
        .map(one -> one.offset())
        .containsExactly(2L, 2L, 2L, 2L);
    admin.deleteConsumerGroups(List.of(group)).all().get();
  }

  @Test
  @Tag("campaign")
  void aGroupRollsToTheConsumerProtocolAndBack() throws Exception {
    admin.createTopics(List.of(new NewTopic("roll-t", PARTITIONS, (short) 3))).all().get();
    List<KafkaConsumer<String, String>> members = new ArrayList<>();
    try {
      members.add(consumer("roll", "classic", cluster.servers()));
      for (String protocol : List.of("classic", "consumer", "consumer", "classic", "classic")) {
        if (members.size() == 2) {
          members.remove(0).close();
        }
        members.add(consumer("roll", protocol, cluster.servers()));
        pollUntil(
            members,
            () -> {
              assertThat(members).flatMap(KafkaConsumer::assignment).doesNotHaveDuplicates();
              return members.stream().allMatch(one -> one.assignment().size() == 2);
            });
        int before = read.size();
        publish("roll-t", before + "-");
        pollUntil(members, () -> read.size() >= before + PARTITIONS);
        members.forEach(KafkaConsumer::commitSync);
      }
      assertThat(read).doesNotHaveDuplicates();
      assertThat(cluster.nodes.flotilla(0, "group", "describe", "roll", "-o", "json"))
          .contains("kafka-classic");
    } finally {
      members.forEach(KafkaConsumer::close);
    }
  }
}
