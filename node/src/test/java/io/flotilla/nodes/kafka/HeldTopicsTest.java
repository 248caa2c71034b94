package io.flotilla.nodes.kafka;

import static io.flotilla.nodes.work.StubWorker.until;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.flotilla.client.KeyPartition;
import io.flotilla.node.bucket.FaultyBucket;
import io.flotilla.nodes.fixture.ClusterFixture;
import io.flotilla.nodes.fixture.StubProducer;
import io.flotilla.nodes.work.StubWorker;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.v1.DescribeGroupRequest;
import io.flotilla.proto.v1.GroupAdminServiceGrpc;
import io.flotilla.proto.v1.Nack;
import io.flotilla.proto.v1.OpenProducerRequest;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.ReceiveRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DeleteRecordsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Open jobs and the backup keep events from being deleted. A group has its topic's name. */
@Timeout(90)
class HeldTopicsTest {
  private static final String AT_ONCE = " --set retention.time=1s";

  @AutoClose private static KafkaCluster cluster;
  private static Admin kafka;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    cluster = new KafkaCluster(1, dir, Map.of("FLOTILLA_TOPICS_CLEANUP_INTERVAL", "100ms"));
    kafka = cluster.own(cluster.admin());
  }

  private static String run(int exitCode, String line) {
    return cluster.nodes.flotilla(exitCode, line.split(" ", -1));
  }

  /** A value such as "a1" has its letter as the key. */
  private static void publish(String topic, String... values) {
    for (String value : values) {
      run(0, "publish %s --key %s --value %s".formatted(topic, value.charAt(0), value));
    }
  }

  private static StubWorker worker(String name) {
    var asking = ReceiveRequest.newBuilder().setGroup(name).addTopics(name);
    return new StubWorker(cluster.nodes.channel(1), asking);
  }

  private static long start(String topic) throws Exception {
    var first = new TopicPartition(topic, 0);
    return kafka.listOffsets(Map.of(first, OffsetSpec.earliest())).all().get().get(first).offset();
  }

  /** Offsets 0 and 1 are done, 2 is parked, and 3 waits for it. */
  private static void park(String name, StubWorker worker) {
    publish(name, "a1", "a2");
    worker.ack(worker.next("a1"));
    worker.ack(worker.next("a2"));
    publish(name, "b1", "b2");
    worker.nack(worker.next("b1"), Nack.newBuilder().setNoRetry(true));
  }

  private static void retry(String name, StubWorker worker) {
    run(0, "group retry " + name + " --all-parked");
    worker.ack(worker.next("b1"));
    worker.ack(worker.next("b2"));
  }

  /** The cleaner has visited all partitions since all present events became a second old. */
  private static void awaitCleaner(String name) throws Exception {
    run(0, "topic create " + name + " --partitions 1 --set backup=false" + AT_ONCE);
    for (int offset = 1; offset <= 2; offset++) {
      publish(name, "a");
      cluster.nodes.clock.advance(Duration.ofSeconds(1));
      await().until(() -> start(name), Long.valueOf(offset)::equals);
    }
  }

  @Test
  void retentionStopsAtAParkedJobAndTheDoctorNamesItsGroup() throws Exception {
    run(0, "topic create pay --partitions 1");
    try (StubWorker worker = worker("pay")) {
      park("pay", worker);

      run(0, "topic alter pay" + AT_ONCE);

      awaitCleaner("after-pay");
      assertThat(start("pay")).isEqualTo(2);
      assertThat(run(1, "doctor --only TopicHeld --fail-on warn"))
          .contains("work group pay holds topic pay: retention stops at pay-0@2");
      retry("pay", worker);
      until(() -> start("pay") == 4);
    }
  }

  @Test
  void compactionStopsAtAParkedJob() {
    run(0, "topic create keys --partitions 1");
    try (StubWorker worker = worker("keys")) {
      park("keys", worker);

      run(
          0,
          "topic alter keys --set cleanup=compact --set compaction.lag.min=0s"
              + " --set compaction.dirty.percent=0");

      until(() -> stored("keys").size() < 4);
      assertThat(stored("keys")).containsExactly("a2", "b1", "b2");
      retry("keys", worker);
      until(() -> stored("keys").equals(List.of("a2", "b2")));
    }
  }

  private static List<String> stored(String topic) {
    try (var consumer =
        cluster.consumer("auto.offset.reset", "earliest", "fetch.max.wait.ms", 10)) {
      var first = new TopicPartition(topic, 0);
      consumer.assign(List.of(first));
      List<String> values = new ArrayList<>();
      while (consumer.position(first) < 4) {
        consumer.poll(Duration.ofMillis(100)).forEach(one -> values.add(one.value()));
      }
      return values;
    }
  }

  @Test
  void aTombstoneReachesAKeyBehindAnOpenTransaction(@TempDir Path dir) throws Exception {
    run(0, "topic create behind --partitions 3 --set cleanup=compact");
    int hashed = KeyPartition.of("k".getBytes(UTF_8), 3);
    var home = new TopicPartition("behind", (hashed + 1) % 3);
    var other = new TopicPartition("behind", (hashed + 2) % 3);
    Path line = Files.writeString(dir.resolve("a.ndjson"), "{\"key\":\"k\",\"value\":null}");
    try (var producer = cluster.producer("transactional.id", "behind")) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("behind", home.partition(), "open", "v")).get();
      run(0, "publish behind --key k --value v --partition " + home.partition());

      run(0, "publish behind " + line);

      assertThat(List.of(end(home), end(other))).containsExactly(3L, 0L);
      producer.commitTransaction();
    }
  }

  private static long end(TopicPartition of) throws Exception {
    return kafka.listOffsets(Map.of(of, OffsetSpec.latest())).all().get().get(of).offset();
  }

  @ParameterizedTest
  @CsvSource({"--set=cleanup=compact, --partitions=7", "--partitions=7, --set=cleanup=compact"})
  void aProducerThatIsOlderThanThePartitionsOfACompactedTopicIsOpenedAgain(
      String first, String then) throws Exception {
    String topic = "grown-" + first.length();
    run(0, "topic create " + topic + " --partitions 1");
    var producers = ProducerServiceGrpc.newBlockingStub(cluster.nodes.channel(1));
    var named = OpenProducerRequest.newBuilder().setName(topic).setInstance(7).build();
    List<OpenProducerRequest> opens = List.of(OpenProducerRequest.getDefaultInstance(), named);
    Function<OpenProducerRequest, StubProducer> open =
        request -> new StubProducer(producers, producers.openProducer(request).getProducer());
    var old = opens.stream().map(open).toList();
    run(0, "topic alter %s %s --yes".formatted(topic, first));
    run(0, "topic alter %s %s --yes".formatted(topic, then));
    var event = Event.newBuilder().setKey(ByteString.copyFromUtf8("a"));

    for (StubProducer one : old) {
      var request = one.request(topic, 0).addEvents(event).build();
      assertThat(ClusterFixture.rejection(() -> producers.publish(request)).reason())
          .isEqualTo(ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER);
    }
    for (OpenProducerRequest again : opens) {
      var request = open.apply(again).request(topic, 0).addEvents(event);
      var unused = producers.publish(request.build());
    }

    int hashed = KeyPartition.of("a".getBytes(UTF_8), 7);
    assertThat(hashed).isNotZero();
    assertThat(end(new TopicPartition(topic, hashed))).isEqualTo(2);
    assertThat(end(new TopicPartition(topic, 0))).isZero();
  }

  @Test
  void jobsStayInAPartitionThatNoWorkerHasSeen() throws Exception {
    try (StubWorker worker = worker("later")) {
      worker.receive();
    }
    run(0, "topic create later --partitions 1");
    publish("later", "a1");
    var groups = GroupAdminServiceGrpc.newBlockingStub(cluster.nodes.channel(1));
    var later = DescribeGroupRequest.newBuilder().setGroup("later").build();
    cluster
        .nodes
        .clock
        .advancing(Duration.ofSeconds(1), Duration.ofSeconds(20))
        .until(
            () -> groups.describeGroup(later).getGroup().getPartitionsList(),
            all -> all.size() == 1 && all.getFirst().hasCommittedOffset());

    run(0, "topic alter later" + AT_ONCE);

    awaitCleaner("after-later");
    assertThat(start("later")).isZero();
  }

  @Test
  void retentionAndDeleteRecordsWaitForABucketThatIsAway(@TempDir Path url) throws Exception {
    run(0, "topic create short --partitions 1" + AT_ONCE);
    run(0, "topic create purged --partitions 1");
    var all = Map.of(new TopicPartition("purged", 0), RecordsToDelete.beforeOffset(1));
    try (FaultyBucket bucket = FaultyBucket.at(url)) {
      run(0, "backup start " + url + " --interval 200ms");
      bucket.fail(FaultyBucket.WRITES);
      publish("short", "a1");
      publish("purged", "a1");

      var refused = kafka.deleteRecords(all, new DeleteRecordsOptions().timeoutMs(2_000)).all();
      awaitCleaner("after-short");

      assertThatThrownBy(refused::get).hasCauseInstanceOf(TimeoutException.class);
      assertThat(List.of(start("short"), start("purged"))).containsOnly(0L);
      var retried = kafka.deleteRecords(all).all();
      bucket.heal();
      retried.get();
      until(() -> start("short") == 1 && start("purged") == 1);
      assertThat(run(0, "backup status")).doesNotContain("deleted before");
    } finally {
      run(0, "backup stop");
    }
  }
}
