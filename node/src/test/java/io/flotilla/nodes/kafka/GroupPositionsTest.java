package io.flotilla.nodes.kafka;

import static io.flotilla.nodes.kafka.RawReads.committed;
import static io.flotilla.nodes.kafka.RawReads.fetch;
import static io.flotilla.nodes.kafka.RawReads.latest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.StartPosition;
import io.flotilla.node.broker.group.GroupCalls;
import io.flotilla.node.broker.group.OffsetEviction;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.partition.Partition;
import io.flotilla.proto.internal.v1.Proposal;
import io.flotilla.proto.state.v1.CommitOffset;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.OffsetCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A group goes on where it has stopped, although its clients would begin at the end. */
class GroupPositionsTest {
  @AutoClose private static KafkaCluster cluster;
  private static Admin admin;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    cluster = new KafkaCluster(1, dir);
    admin = cluster.own(cluster.admin());
  }

  private static void create(Admin admin, String topic, int partitions) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1))).all().get();
  }

  private static void recreate(String topic) throws Exception {
    admin.deleteTopics(List.of(topic)).all().get();
    create(admin, topic, 1);
  }

  private static void publish(KafkaCluster to, String topic, int partition, String... values) {
    try (var producer = to.producer()) {
      for (String value : values) {
        var unused = producer.send(new ProducerRecord<>(topic, partition, null, value));
      }
    }
  }

  /** Its group has the name of its topic. It has all its positions. */
  private static KafkaConsumer<String, String> member(String topic, String protocol) {
    var consumer = consumer(topic, protocol);
    consumer.subscribe(List.of(topic));
    return consumer;
  }

  private static KafkaConsumer<String, String> consumer(
      String group, String protocol, Object... more) {
    List<Object> settings =
        new ArrayList<>(
            List.of(
                "group.id",
                group,
                "group.protocol",
                protocol,
                "enable.auto.commit",
                false,
                "fetch.max.wait.ms",
                10,
                "metadata.max.age.ms",
                200));
    if (protocol.equals("classic")) {
      settings.addAll(
          List.of(
              "heartbeat.interval.ms",
              100,
              "partition.assignment.strategy",
              CooperativeStickyAssignor.class.getName()));
    }
    settings.addAll(List.of(more));
    return cluster.consumer(settings.toArray());
  }

  private static List<Long> positions(KafkaConsumer<String, String> member) {
    Map<Integer, Long> first = new TreeMap<>();
    await()
        .pollInSameThread()
        .until(() -> {
          member
              .poll(Duration.ofMillis(20))
              .forEach(one -> first.putIfAbsent(one.partition(), one.offset()));
          return !member.assignment().isEmpty();
        });
    member.assignment().forEach(one -> first.putIfAbsent(one.partition(), member.position(one)));
    return List.copyOf(first.values());
  }

  private static Map<TopicPartition, OffsetAndMetadata> at(String topic, long offset) {
    return Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset));
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void partitionsWithOnlyNewEventsAreReadFromTheirStart(String protocol) throws Exception {
    String topic = "grown-" + protocol;
    create(admin, topic, 3);
    publish(cluster, topic, 0, "old");
    publish(cluster, topic, 1, "old");
    try (var member = member(topic, protocol)) {
      assertThat(positions(member)).containsExactly(1L, 1L, 0L);
      member.commitSync(at(topic, 1));
    }
    admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(4))).all().get();
    publish(cluster, topic, 2, "new");
    publish(cluster, topic, 3, "new");

    try (var member = member(topic, protocol)) {
      assertThat(positions(member)).containsExactly(1L, 1L, 0L, 0L);
    }
  }

  /** As when its handler throws at the first event, again and again. */
  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void aMemberThatLeavesWithoutACommitIsNotDoneWithItsEvents(String protocol) throws Exception {
    String topic = "left-" + protocol;
    create(admin, topic, 1);
    publish(cluster, topic, 0, "old");
    for (int run = 0; run < 3; run++) {
      try (var member = member(topic, protocol)) {
        assertThat(positions(member)).containsExactly(1L);
      }
      publish(cluster, topic, 0, "new");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void newGroupsWithOneClientIdEachBeginAtThePresentEnd(String protocol) throws Exception {
    String topic = "shared-" + protocol;
    create(admin, topic, 1);
    for (long end = 1; end <= 2; end++) {
      publish(cluster, topic, 0, "old");
      try (var member = consumer(topic + end, protocol, "client.id", "same")) {
        member.subscribe(List.of(topic));
        assertThat(positions(member)).containsExactly(end);
      }
    }
  }

  /** Its group has begun after one event, and has not committed. Then another event came. */
  private static RawMember returning(KafkaCluster in, String topic) throws Exception {
    try (Admin tool = in.admin()) {
      tool.createTopics(List.of(new NewTopic(topic, 1, (short) -1))).all().get();
    }
    publish(in, topic, 0, "old");
    try (var before =
        in.consumer("group.id", topic, "enable.auto.commit", false, "fetch.max.wait.ms", 10)) {
      before.subscribe(List.of(topic));
      assertThat(positions(before)).containsExactly(1L);
    }
    publish(in, topic, 0, "new");
    RawMember member = new RawMember(new RawClient(in.singlePort(1)), topic);
    await().until(() -> member.consumerHeartbeat(topic).assignment() != null);
    return member;
  }

  @Test
  void aMembersStartOutlastsAnOutageAndEndsThoughNobodyFetches(@TempDir Path dir) throws Exception {
    try (var own = new KafkaCluster(1, dir)) {
      try (RawMember member = returning(own, "t")) {
        assertThat(committed(member.client, "t", true)).isEqualTo(-1);
      }
      own.nodes.kill(1);
      own.nodes.clock.advance(Duration.ofHours(1));
      own.nodes.begin(1).get(60, TimeUnit.SECONDS);

      try (RawClient next = new RawClient(own.port(1))) {
        assertThat(await().until(() -> latest(next, "t"), offset -> offset >= 0)).isOne();
        own.nodes.clock.advance(Duration.ofMinutes(1));
        await().until(() -> latest(next, "t") == 2);
      }
    }
  }

  /** The member gets no answer for minutes, although the leader has sent some. */
  @Test
  void aMembersStartEndsOnlyAMinuteAfterItHasFetched(@TempDir Path dir) throws Exception {
    try (var own = new KafkaCluster(1, dir);
        RawClient lost = new RawClient(own.port(1));
        RawClient next = new RawClient(own.port(1));
        RawClient monitor = new RawClient(own.port(1))) {
      try (RawMember member = returning(own, "t")) {
        assertThat(committed(member.client, "t", true)).isEqualTo(-1);
      }
      assertThat(latest(lost, "t")).isOne();
      assertThat(fetch(lost, "t", 2)).as("from an earlier assignment").isEqualTo(Errors.NONE);
      own.nodes.clock.advance(Duration.ofMinutes(5));
      publish(own, "t", 0, "after all that the timers have proposed");

      assertThat(latest(next, "t")).isOne();
      assertThat(fetch(lost, "t", 1)).as("on another connection").isEqualTo(Errors.NONE);
      own.nodes.clock.advance(Duration.ofMinutes(1));
      await().until(() -> latest(monitor, "t") == 3);
    }
  }

  /** Each node's single port asks the leader for it, whichever node that is by then. */
  @Test
  @Tag("long")
  void aMembersStartOutlastsItsLeader(@TempDir Path dir) throws Exception {
    try (var own = new KafkaCluster(3, dir)) {
      try (RawMember member = returning(own, "t")) {
        assertThat(committed(member.client, "t", true)).isEqualTo(-1);
      }
      int leader = Records.leader(own, "t", 1, 2, 3);
      own.nodes.kill(leader);

      for (int node : List.of(leader % 3 + 1, (leader + 1) % 3 + 1)) {
        try (RawClient next = new RawClient(own.singlePort(node))) {
          assertThat(await().until(() -> latest(next, "t"), offset -> offset >= 0)).isOne();
          await().until(() -> fetch(next, "t", 1) == Errors.NONE);
          assertThat(latest(next, "t")).isEqualTo(2);
        }
      }
    }
  }

  @Test
  @Tag("long")
  void aNodeThatForwardsTellsTheLeaderOfTheMembersFetch(@TempDir Path dir) throws Exception {
    try (var own = new KafkaCluster(3, dir)) {
      try (RawMember member = returning(own, "t")) {
        assertThat(committed(member.client, "t", true)).isEqualTo(-1);
      }
      int follower = Records.leader(own, "t", 1, 2, 3) % 3 + 1;
      try (RawClient next = new RawClient(own.singlePort(follower));
          RawClient monitor = new RawClient(own.singlePort(follower))) {
        assertThat(await().until(() -> latest(next, "t"), offset -> offset >= 0)).isOne();
        await().until(() -> fetch(next, "t", 1) == Errors.NONE);
        own.nodes
            .clock
            .advancing(Duration.ofSeconds(20), Duration.ofMinutes(30))
            .until(() -> latest(monitor, "t") == 2);
      }
    }
  }

  /** The member gets no answer to its first OffsetFetch, and another client has its id. */
  @Test
  void aMemberThatRepeatsItsOffsetFetchMuchLaterKeepsItsStart(@TempDir Path dir) throws Exception {
    try (var own = new KafkaCluster(1, dir);
        RawMember member = returning(own, "t");
        RawClient other = new RawClient(own.port(1));
        RawClient monitor = new RawClient(own.port(1))) {
      assertThat(committed(member.client, "t", true)).isEqualTo(-1);
      var unused = latest(other, "t");
      assertThat(fetch(other, "t", 1)).isEqualTo(Errors.NONE);
      assertThat(latest(other, "t")).isEqualTo(2);
      for (int i = 0; i < 2; i++) {
        own.nodes.clock.advance(Duration.ofSeconds(35));
        member.consumerHeartbeat("t");
      }
      await().until(() -> latest(monitor, "t") == 2);

      assertThat(committed(member.client, "t", true)).isEqualTo(-1);
      assertThat(latest(member.client, "t")).isOne();
    }
  }

  /** A static member never leaves, so it stops as in a crash. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStopBeforeTheFirstOffsetFetchSkipsNothing(boolean leaves) throws Exception {
    String topic = "early-" + leaves;
    Object[] instance = leaves ? new Object[0] : new Object[] {"group.instance.id", "a"};
    create(admin, topic, 1);
    publish(cluster, topic, 0, "old");
    try (var member = consumer(topic, "classic", instance)) {
      member.subscribe(
          List.of(topic),
          new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> none) {}

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> all) {
              throw new IllegalStateException("crash");
            }
          });
      assertThatThrownBy(() -> positions(member)).hasRootCauseMessage("crash");
    }
    publish(cluster, topic, 0, "new");

    try (var member = consumer(topic, "classic", instance)) {
      member.subscribe(List.of(topic));
      assertThat(positions(member)).containsExactly(1L);
    }
  }

  @ParameterizedTest
  @CsvSource({"classic, latest, 1", "consumer, latest, 1", "classic, earliest, 0"})
  void withoutACommitLatestStaysWhereTheGroupBegan(String protocol, String reset, long expected)
      throws Exception {
    String topic = "quiet-" + protocol + "-" + reset;
    create(admin, topic, 1);
    publish(cluster, topic, 0, "old");
    try (var member = member(topic, protocol)) {
      assertThat(positions(member)).containsExactly(1L);
    }
    publish(cluster, topic, 0, "new");

    try (var member = consumer(topic, protocol, "auto.offset.reset", reset)) {
      member.subscribe(List.of(topic));
      assertThat(positions(member)).containsExactly(expected);
      await()
          .pollInSameThread()
          .until(() ->
              member.poll(Duration.ofMillis(20)).isEmpty()
                  && member.position(new TopicPartition(topic, 0)) == 2);
      assertThat(member.endOffsets(member.assignment()).values()).containsExactly(2L);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void withoutACommitAGroupGetsAllOfATransactionThatWasOpenWhenItStopped(boolean beforeItBegan)
      throws Exception {
    String topic = "open-" + beforeItBegan;
    create(admin, topic, 3);
    publish(cluster, topic, 1, "old");
    publish(cluster, topic, 2, "old");
    publish(cluster, topic, 0, "old");
    try (var producer = cluster.producer("transactional.id", topic)) {
      producer.initTransactions();
      producer.beginTransaction();
      if (beforeItBegan) {
        producer.send(new ProducerRecord<>(topic, 1, null, "first")).get();
      }
      try (var member = consumer(topic, "classic", "isolation.level", "read_committed")) {
        member.subscribe(List.of(topic));
        assertThat(positions(member)).containsExactly(1L, 1L, 1L);
        producer.send(new ProducerRecord<>(topic, 1, null, "second")).get();
      }
      producer.commitTransaction();
    }

    try (var member = consumer(topic, "classic", "isolation.level", "read_committed")) {
      member.subscribe(List.of(topic));
      assertThat(positions(member)).containsExactly(1L, 1L, 1L);
    }
  }

  @Test
  void aStoppedPatternReadsANewTopicFromItsStartButNoOlderOne() throws Exception {
    create(admin, "older", 1);
    publish(cluster, "older", 0, "old");
    create(admin, "later-1", 1);
    try (var member = consumer("later", "classic")) {
      member.subscribe(Pattern.compile("later-.*"));
      assertThat(positions(member)).containsExactly(0L);
      member.commitSync(at("later-1", 0));
    }
    create(admin, "later-2", 1);
    publish(cluster, "later-2", 0, "first");

    try (var member = consumer("later", "classic")) {
      member.subscribe(Pattern.compile("later-.*|older"));
      awaitValue(member, "first");
      assertThat(member.committed(at("older", 0).keySet()).values()).containsOnlyNulls();
    }
  }

  @Test
  void aMonitorWithTheMembersIdDoesNotTakeItsStart() throws Exception {
    try (RawMember member = returning(cluster, "taken");
        RawClient monitor = new RawClient(cluster.port(1))) {
      assertThat(committed(member.client, "taken", true)).isEqualTo(-1);
      var unused = latest(monitor, "taken");
      unused = latest(member.client, "taken"); // The program's own endOffsets.

      assertThat(latest(member.client, "taken")).isEqualTo(1);
    }
  }

  /** librdkafka does both: after a lost session, and when a program assigns a partition again. */
  @Test
  void aMemberThatStillFetchesOrBeginsAgainGetsItsStart() throws Exception {
    try (RawMember member = returning(cluster, "twice")) {
      for (int start = 0; start < 2; start++) {
        assertThat(committed(member.client, "twice", true)).isEqualTo(-1);
        assertThat(fetch(member.client, "twice", 2)).isEqualTo(Errors.NONE);
        assertThat(latest(member.client, "twice")).isOne();
      }
    }
  }

  /** As after its first request has claimed the partition, and its coordinator has died. */
  @Test
  void aMemberMayAskForItsOffsetsOnANewConnection() throws Exception {
    try (RawMember member = returning(cluster, "again");
        RawClient next = new RawClient(cluster.port(1))) {
      admin.listConsumerGroupOffsets(Map.of("again", only("again"))).all().get(); // It claims.

      assertThat(committed(next, "again", true)).isEqualTo(-1);
      assertThat(latest(next, "again")).isEqualTo(1);
    }
  }

  private static ListConsumerGroupOffsetsSpec only(String topic) {
    return new ListConsumerGroupOffsetsSpec().topicPartitions(at(topic, 0).keySet());
  }

  /** Like kafka-python, both clients have the same id, and ask for no stable offsets. */
  @Test
  void aMemberMayAskForTheEndTwiceAndAMonitorWithItsIdSeesThePresentEnd() throws Exception {
    try (RawMember member = returning(cluster, "python");
        RawClient monitor = new RawClient(cluster.port(1))) {
      assertThat(committed(monitor, "python", false)).isEqualTo(-1); // It claims the partition.
      assertThat(committed(member.client, "python", false)).isEqualTo(-1);
      assertThat(List.of(latest(member.client, "python"), latest(member.client, "python")))
          .containsExactly(1L, 1L);
      assertThat(fetch(member.client, "python", 1)).isEqualTo(Errors.NONE);
      assertThat(latest(member.client, "python")).isEqualTo(2);

      assertThat(member.commit(9, "python", 2)).isEqualTo(Errors.NONE);
      assertThat(latest(monitor, "python")).isEqualTo(2);
    }
  }

  @Test
  void aRunningPatternReadsANewTopicFromItsStart() throws Exception {
    create(admin, "match-1", 1);
    try (var member = consumer("match", "classic")) {
      member.subscribe(Pattern.compile("match-.*"));
      assertThat(positions(member)).containsExactly(0L);
      create(admin, "match-2", 1);
      publish(cluster, "match-2", 0, "first");

      awaitValue(member, "first");
    }
  }

  private static void awaitValue(KafkaConsumer<String, String> member, String value) {
    List<String> values = new ArrayList<>();
    await()
        .pollInSameThread()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          member.poll(Duration.ofMillis(20)).forEach(one -> values.add(one.value()));
          return values.contains(value);
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void aRunningMemberReadsARecreatedTopicFromItsStart(String protocol) throws Exception {
    String topic = "again-" + protocol;
    create(admin, topic, 1);
    publish(cluster, topic, 0, "old", "old");
    try (var member = member(topic, protocol)) {
      assertThat(positions(member)).containsExactly(2L); // It has no epoch.
      member.commitSync(at(topic, 2));
      recreate(topic);
      publish(cluster, topic, 0, "first", "second", "third");
      if (protocol.equals("classic")) {
        assertThatThrownBy(() -> member.commitSync(at(topic, 2))).hasMessageContaining("group");
      }

      awaitValue(member, "first");
    }
  }

  @Test
  void aStoppedGroupReadsARecreatedTopicFromItsStart() throws Exception {
    create(admin, "stopped", 1);
    admin.alterConsumerGroupOffsets("stopped", at("stopped", 0)).all().get();
    admin.deleteTopics(List.of("stopped")).all().get();
    create(admin, "stopped", 1);
    publish(cluster, "stopped", 0, "first");

    try (var member = member("stopped", "classic")) {
      assertThat(positions(member)).containsExactly(0L);
    }
  }

  @Test
  void aStoredOffsetIsRefusedInARecreatedTopic() throws Exception {
    create(admin, "stored", 1);
    admin.alterConsumerGroupOffsets("stored", at("stored", 0)).all().get();
    recreate("stored");
    publish(cluster, "stored", 0, "first", "second", "third");
    var partition = new io.flotilla.client.TopicPartition("stored", 0);
    var options =
        GroupOptions.builder().group("stored").topics("stored").from(StartPosition.latest());

    try (FlotillaClient client = FlotillaClient.connect(cluster.nodes.servers().getFirst());
        GroupConsumer member = client.join(options.build())) {
      assertThat(member.poll(Duration.ofSeconds(30), 1).get(0).valueText()).isEqualTo("first");
      assertThatThrownBy(() -> member.seek(partition, 2)).hasMessageContaining("created again");
      member.seek(partition, 0);
    }
  }

  @Test
  void minusTwoIsTheLogStartAndMinusOneIsNoOffset() throws Exception {
    create(admin, "reset", 1);
    var partition = new TopicPartition("reset", 0);
    try (RawMember tool = new RawMember(new RawClient(cluster.port(1)), "reset");
        var reader = consumer("reset", "classic")) {
      RawMember.coordinator(tool.client, "reset");
      await().until(() -> tool.commit(9, "reset", -2).code() == 0);
      publish(cluster, "reset", 0, "removed", "kept");
      admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1))).all().get();
      assertThat(reader.committed(Set.of(partition))).isEqualTo(at("reset", 1));

      assertThat(tool.commit(9, "reset", -1).code()).isZero();
      assertThat(reader.committed(Set.of(partition)).get(partition)).isNull();
    }
    publish(cluster, "reset", 0, "after the commit");
    try (var member = member("reset", "classic")) {
      assertThat(positions(member)).containsExactly(2L);
    }
    try (RawMember tool = new RawMember(new RawClient(cluster.port(1)), "reset");
        var producer = cluster.producer("transactional.id", "reset");
        var member = member("reset", "classic")) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("reset", "open at the commit")).get();
      assertThat(tool.commit(9, "reset", -1).code()).isZero();
      producer.commitTransaction();
      assertThat(positions(member)).containsExactly(3L);
    }
  }

  @Test
  void onlyOffsetsWhoseEventsAreDeletedExpire(@TempDir Path dir) throws Exception {
    try (var brief = new KafkaCluster(1, dir, Map.of("FLOTILLA_GROUPS_OFFSET_RETENTION", "1s"));
        Admin tool = brief.admin();
        var producer = brief.producer("transactional.id", "x");
        var pending = brief.consumer("group.id", "pending")) {
      create(tool, "t", 1);
      publish(brief, "t", 0, "removed", "kept");
      tool.deleteRecords(Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(1)))
          .all()
          .get();
      tool.alterConsumerGroupOffsets("behind", at("t", 1)).all().get();
      tool.alterConsumerGroupOffsets("done", at("t", 2)).all().get();
      create(tool, "quiet", 1);
      publish(brief, "quiet", 0, "old");
      try (var member = brief.consumer("group.id", "both", "enable.auto.commit", false)) {
        member.subscribe(List.of("t", "quiet"));
        await()
            .pollInSameThread()
            .until(() -> {
              var unused = member.poll(Duration.ofMillis(20));
              return member.assignment().size() == 2;
            });
        member.commitSync(at("t", 2));
        publish(brief, "quiet", 0, "unread");
      }
      try (RawMember reset = new RawMember(new RawClient(brief.port(1)), "earliest")) {
        RawMember.coordinator(reset.client, "earliest");
        await().until(() -> reset.commit(9, "t", -2).code() == 0);
      }
      producer.initTransactions();
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(at("t", 2), pending.groupMetadata());

      for (String group : List.of("late", "later")) { // So each coordinator has checked.
        tool.alterConsumerGroupOffsets(group, at("t", 0)).all().get();
        brief
            .nodes
            .clock
            .advancing(Duration.ofMillis(500), Duration.ofSeconds(5))
            .until(() ->
                tool.listGroups().all().get().stream()
                    .noneMatch(one -> one.groupId().equals(group)));
      }
      producer.commitTransaction();

      assertThat(List.of("behind", "done", "earliest"))
          .map(group -> tool.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get())
          .containsExactly(at("t", 1), at("t", 2), at("t", 1));
      assertThat(pending.committed(at("t", 2).keySet())).isEqualTo(at("t", 2));
      try (var member = brief.consumer("group.id", "both")) {
        member.subscribe(List.of("quiet"));
        assertThat(positions(member)).as("where it has never committed").containsExactly(1L);
      }
    }
  }

  private static OffsetCommand commit(String group, long owner) {
    return OffsetCommand.newBuilder()
        .setGroup(group)
        .setOwner(owner)
        .setGeneration(1)
        .setCommit(CommitOffset.getDefaultInstance())
        .build();
  }

  /** Fills a topic's first partition with offsets, each of another user. */
  private static Partition fill(KafkaCluster of, String topic, int present) {
    var router = of.nodes.router(1);
    Partition led = router.led(router.image().existingTopic(topic, 0).partition(0).toLong());
    for (var some : Lists.partition(IntStream.range(present, 10_000).boxed().toList(), 1_000)) {
      some.stream()
          .map(i -> led.committedOffsets().propose(commit("random-" + i, 100 + i)))
          .toList()
          .forEach(CompletableFuture::join);
    }
    return led;
  }

  @Test
  void abandonedOffsetsOfOtherUsersDoNotLockANewOneOut(@TempDir Path dir) throws Exception {
    try (var own = new KafkaCluster(1, dir);
        Admin tool = own.admin()) {
      create(tool, "t", 1);
      Partition led = fill(own, "t", 0);
      var router = own.nodes.router(1);
      var eviction = new OffsetEviction(new GroupCalls(router), Runnable::run);
      var proposal = Proposal.newBuilder();
      proposal.getCommandBuilder().setCommittedOffset(commit("new", 7));
      ThrowingRunnable commit =
          () -> {
            var context = RequestContext.ofNode(Duration.ofSeconds(20), Runnable::run);
            eviction.propose(led, proposal.build(), context).get();
          };
      assertThatThrownBy(commit::run).as("all are recent").hasMessageContaining("no room");

      var brief = MetadataCommand.newBuilder();
      brief.getAlterClusterSettingsBuilder().getSetBuilder().setOffsetRetentionMs(1_000);
      router.propose(brief.build(), Duration.ofSeconds(20), null).get();

      await().ignoreExceptions().untilAsserted(commit);
      assertThat(led.committedOffsets().all()).containsKey("new").hasSizeGreaterThan(9_900);
    }
  }

  @Test
  void inAFullPartitionTheOffsetsThatWereIdleLongestGo() throws Exception {
    create(admin, "full", 1);
    publish(cluster, "full", 0, "old");
    try (var member = member("full", "classic")) {
      assertThat(positions(member)).containsExactly(1L);
      member.commitSync(at("full", 1));
      admin.alterConsumerGroupOffsets("idlest", at("full", 1)).all().get();
      var offsets = fill(cluster, "full", 2).committedOffsets();

      admin.alterConsumerGroupOffsets("billing", at("full", 0)).all().get();

      assertThat(offsets.all())
          .containsKeys("full", "billing", "random-9999")
          .doesNotContainKey("idlest");
    }
    publish(cluster, "full", 0, "new");
    try (var displaced = consumer("idlest", "classic")) {
      displaced.subscribe(List.of("full"));
      assertThat(positions(displaced)).containsExactly(1L);
    }
  }
}
