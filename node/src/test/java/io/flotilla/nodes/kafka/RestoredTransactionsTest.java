package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Backups;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.node.config.FreePorts;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.proto.v1.BackupSource;
import io.flotilla.proto.v1.RestoreClusterRequest;
import io.flotilla.proto.v1.RestoreState;
import io.flotilla.proto.v1.RestoreTopicRequest;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Transfers run during a backup. A restore and a promoted standby have each one whole, or not. */
@Timeout(120)
class RestoredTransactionsTest {
  private static final Duration SOON = Duration.ofSeconds(40);
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final int ACCOUNTS = 4;

  @TempDir static Path dir;
  private static String url;
  private static Site source;
  private static KafkaProducer<String, String> idler;
  private static CompletableFuture<?> teller;
  private static final AtomicBoolean WORKING = new AtomicBoolean(true);
  private static final AtomicBoolean RESTING = new AtomicBoolean();
  private static final AtomicLong COMMITTED = new AtomicLong();

  @TempDir Path targetDir;

  private record Site(SecuredKafka kafka, FlotillaClient client) implements AutoCloseable {
    static Site of(int size, Path folder, Map<String, String> settings) throws Exception {
      SecuredKafka kafka = new SecuredKafka(size, folder, settings);
      return new Site(kafka, kafka.nodes.admin());
    }

    Backups backups() {
      return client.admin().backups();
    }

    KafkaProducer<String, String> begin(String id) {
      var producer =
          kafka.producer(kafka.root(), "transactional.id", id, "transaction.timeout.ms", 600_000);
      producer.initTransactions();
      producer.beginTransaction();
      return producer;
    }

    void restore(boolean follow) {
      backups()
          .restoreCluster(
              RestoreClusterRequest.newBuilder()
                  .setSource(BackupSource.newBuilder().setUrl(url))
                  .setFollow(follow)
                  .build(),
              SOON);
      awaitRestores();
    }

    void awaitRestores() {
      soon()
          .until(() ->
              backups().listRestores().stream()
                  .noneMatch(one -> one.getState() == RestoreState.RESTORE_STATE_RUNNING));
    }

    List<String> read(String topic) {
      return LocalCluster.read(client, topic);
    }

    @Override
    public void close() {
      client.close();
      kafka.close();
    }
  }

  private static ConditionFactory soon() {
    return await().atMost(SOON).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(30));
  }

  @BeforeAll
  static void startTransfers() throws Exception {
    url = dir.resolve("bucket").toString();
    source = Site.of(3, dir, Map.of());
    source.client.admin().createTopic(NewTopic.of("accounts", ACCOUNTS));
    List.of("orders", "notes", "drafts")
        .forEach(name -> source.client.admin().createTopic(NewTopic.of(name, 1)));
    source.backups().start(url, null, null);
    idler = source.begin("idler");
    idler.send(new ProducerRecord<>("notes", "never committed")).get();
    try (var plain = source.kafka.producer(source.kafka.root())) {
      plain.send(new ProducerRecord<>("notes", "plain")).get();
    }
    teller =
        CompletableFuture.runAsync(
            RestoredTransactionsTest::transfer, task -> new Thread(task).start());
    backUpMoreTransfers();
    busy(false);
  }

  /** Transfers and frequent points use all processor time, so they run only while they matter. */
  private static void busy(boolean busy) {
    source.backups().start(url, null, Duration.ofMillis(busy ? 200 : 10_000));
    RESTING.set(!busy);
  }

  /** Order N moves the amount N, and is then trimmed. Every third attempt is aborted. */
  private static void transfer() {
    SecuredKafka kafka = source.kafka;
    try (var producer = source.begin("teller");
        var plain = kafka.producer(kafka.root());
        var consumer = kafka.consumer(kafka.root(), "group.id", "tellers");
        Admin admin = kafka.admin(kafka.root())) {
      for (int attempt = 0; WORKING.get(); attempt++) {
        if (attempt > 0) { // Not at the end: close() would wait 30 s for an empty transaction.
          producer.beginTransaction();
        }
        long amount = COMMITTED.get() + 1;
        plain.send(new ProducerRecord<>("orders", "order")).get();
        producer.send(new ProducerRecord<>("accounts", attempt % ACCOUNTS, "", "" + -amount)).get();
        producer
            .send(new ProducerRecord<>("accounts", (attempt + 1) % ACCOUNTS, "", "" + amount))
            .get();
        producer.sendOffsetsToTransaction(
            Map.of(ORDERS, new OffsetAndMetadata(amount)), consumer.groupMetadata());
        if (attempt % 3 == 0) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
          COMMITTED.incrementAndGet();
          admin.deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(amount))).all().get();
        }
        soon().pollInSameThread().forever().until(() -> !RESTING.get() || !WORKING.get());
      }
    } catch (InterruptedException | ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns how many the backup has at least. */
  private static long backUpMoreTransfers() {
    long count = COMMITTED.get() + 3;
    soon().until(() -> teller.isDone() || COMMITTED.get() >= count);
    assertThat(teller).isNotDone();
    source.backups().backUpNow(SOON);
    return count;
  }

  @AfterAll
  static void stop() {
    WORKING.set(false);
    try {
      teller.join();
    } finally {
      idler.close(Duration.ZERO);
      source.close();
    }
  }

  private static void assertOneInstant(Site site, long transfersMin) throws Exception {
    busy(false);
    try (var consumer = site.kafka.consumer(site.kafka.root(), "group.id", "tellers")) {
      long done = Objects.requireNonNull(consumer.committed(Set.of(ORDERS)).get(ORDERS)).offset();
      assertThat(done).isGreaterThanOrEqualTo(transfersMin);
      assertThat(site.read("accounts").stream().map(Long::valueOf).sorted())
          .containsExactlyElementsOf(
              LongStream.rangeClosed(-done, done).filter(amount -> amount != 0).boxed().toList());
      assertThat(consumer.beginningOffsets(Set.of(ORDERS)).get(ORDERS)).isLessThanOrEqualTo(done);
    }
    try (RawClient old = site.kafka.raw(1, site.kafka.root());
        Admin admin = source.kafka.admin(source.kafka.root())) {
      long id =
          admin.describeTransactions(List.of("idler")).description("idler").get().producerId();
      var commit =
          new EndTxnRequestData().setTransactionalId("idler").setProducerId(id).setCommitted(true);
      assertThat(old.call(3, commit, EndTxnResponseData.class).errorCode())
          .isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING.code());
    }
    try (var producer = site.begin("idler")) {
      producer.send(new ProducerRecord<>("notes", "new")).get();
      producer.commitTransaction();
    }
    assertThat(site.read("notes")).containsExactly("plain", "new");
  }

  @Test
  void aRestoredClusterHasTheTransfersOfOneInstant() throws Exception {
    try (Site restored = Site.of(1, targetDir, Map.of())) {
      busy(true);
      long saved = backUpMoreTransfers();
      restored.restore(false);
      assertOneInstant(restored, saved);
    }
  }

  @Test
  void aPromotedStandbyHasTheTransfersOfOneInstant() throws Exception {
    try (Site standby = Site.of(1, targetDir, Map.of())) {
      busy(true);
      standby.restore(true);
      long saved = backUpMoreTransfers();
      standby.backups().promote(false, SOON);
      assertOneInstant(standby, saved);
    }
  }

  @Test
  void aDeletionWaitsForAnOpenTransactionSoThatItCanBeUndone() throws Exception {
    try (var producer = source.begin("author")) {
      producer.send(new ProducerRecord<>("drafts", "late")).get();
      busy(true);
      var deleted =
          CompletableFuture.runAsync(
              () -> source.client.admin().deleteTopic("drafts"), task -> new Thread(task).start());
      source.backups().backUpNow(SOON);
      source.backups().backUpNow(SOON);
      assertThat(deleted).isNotDone();
      producer.commitTransaction();
      deleted.join();
      busy(false);
    }
    source
        .backups()
        .restoreTopic(RestoreTopicRequest.newBuilder().setTopic("drafts").build(), SOON);
    source.awaitRestores();
    assertThat(source.read("drafts")).containsExactly("late");
  }

  @Test
  @Tag("campaign")
  void aRestoredTopicIsBackedUpAgainInAClusterThatHadNoCoordinators() throws Exception {
    int port = FreePorts.take();
    try (Site site = Site.of(1, targetDir, Map.of("http.port", "" + port))) {
      RestoreTopicRequest.Builder notes = RestoreTopicRequest.newBuilder().setTopic("notes");
      site.backups()
          .restoreTopic(
              notes.clone().setSource(BackupSource.newBuilder().setUrl(url)).build(), SOON);
      site.awaitRestores();
      site.backups().start(targetDir.resolve("bucket").toString(), null, null);
      site.client.admin().deleteTopic("notes");
      site.backups().restoreTopic(notes.build(), SOON);
      site.awaitRestores();
      assertThat(site.read("notes")).containsExactly("plain");

      var metrics = URI.create("http://127.0.0.1:" + port + "/metrics").toURL().openConnection();
      metrics.setRequestProperty(
          "Authorization", "Bearer " + site.kafka.nodes.cluster.metricsToken());
      try (InputStream text = metrics.getInputStream()) {
        assertThat(new String(text.readAllBytes(), StandardCharsets.UTF_8))
            .containsPattern("flotilla_backup_pause_seconds_count[^ ]* [1-9]");
      }
    }
  }
}
