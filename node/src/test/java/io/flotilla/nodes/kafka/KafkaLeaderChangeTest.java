package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's Java clients write and read while leaders move and die. */
@Tag("long")
class KafkaLeaderChangeTest {

  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  private final List<Future<RecordMetadata>> sent = new ArrayList<>();
  private final List<ConsumerRecord<String, String>> read = new ArrayList<>();

  @Test
  void everyRecordIsStoredOnceAndReadInOrder(@TempDir Path dir) throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(3, dir);
        FlotillaClient client = FlotillaClient.connect(String.join(",", cluster.nodes.servers()));
        var producer = cluster.producer("batch.size", 200, "linger.ms", 0);
        var consumer = cluster.consumer("auto.offset.reset", "none")) {
      client.admin().createTopic(NewTopic.of("orders", 1));
      consumer.assign(List.of(ORDERS));
      consumer.seek(ORDERS, 0);

      for (int round = 0; round < 5; round++) {
        int leader = Records.leader(cluster, "orders", 1, 2, 3);
        send(producer);
        read.addAll(Records.poll(consumer, 1));
        send(producer);
        if (round < 3) {
          client.admin().moveLeader("orders", 0, leader % 3 + 1, false);
        } else {
          cluster.nodes.kill(leader);
        }
        send(producer);
        read.addAll(Records.poll(consumer, sent.size() - read.size()));
        if (round == 3) {
          onlyLibrdkafkaIsToldOfADeadNode(cluster, leader);
        }
        if (!cluster.nodes.runs(leader)) {
          cluster.nodes.begin(leader).get(60, TimeUnit.SECONDS);
        }
      }

      assertThat(consumer.endOffsets(List.of(ORDERS))).containsValue((long) sent.size());
      for (int i = 0; i < sent.size(); i++) {
        assertThat(sent.get(i).get().offset()).isEqualTo(i);
        assertThat(read.get(i).value()).isEqualTo("" + i);
      }
      aWaitingFetchEndsWhenItsLeaderMoves(cluster, client);
    }
  }

  /** If the coordinator that it remembers is left out, its transactions hang. */
  private static void onlyLibrdkafkaIsToldOfADeadNode(KafkaCluster cluster, int dead)
      throws Exception {
    try (RawClient client = new RawClient(cluster.port(dead % 3 + 1))) {
      Callable<Integer> listed =
          () ->
              client
                  .call(12, new MetadataRequestData(), MetadataResponseData.class)
                  .brokers()
                  .size();
      await().pollInSameThread().atMost(Duration.ofSeconds(60)).until(listed, count -> count == 2);

      var hello =
          new ApiVersionsRequestData()
              .setClientSoftwareName("librdkafka")
              .setClientSoftwareVersion("2.14.1");
      assertThat(client.call(3, hello, ApiVersionsResponseData.class).errorCode()).isZero();

      assertThat(listed.call()).isEqualTo(3);
    }
  }

  private void send(KafkaProducer<String, String> producer) {
    for (int i = 0; i < 500; i++) {
      sent.add(producer.send(new ProducerRecord<>("orders", "" + sent.size())));
    }
  }

  private void aWaitingFetchEndsWhenItsLeaderMoves(KafkaCluster cluster, FlotillaClient client)
      throws IOException {
    int leader = Records.leader(cluster, "orders", 1, 2, 3);
    try (RawClient raw = new RawClient(cluster.port(leader))) {
      raw.send(12, Records.fetch("orders", sent.size()).setMaxWaitMs(30_000));
      client.admin().moveLeader("orders", 0, leader % 3 + 1, false);
      long moved = System.nanoTime();

      assertThat(Records.only(raw.receive(FetchResponseData.class)).errorCode())
          .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
      assertThat(Duration.ofNanos(System.nanoTime() - moved)).isLessThan(Duration.ofSeconds(15));
      assertThat(Records.read(raw, Records.fetch("orders", 1_000_000)).errorCode())
          .as("only a leader may reset a consumer")
          .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
    }
  }

  @Test
  void aTransactionOutlivesItsCoordinatorAndItsPartitionsLeader(@TempDir Path dir)
      throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(3, dir);
        var admin = cluster.admin();
        var producer =
            cluster.producer(
                "transactional.id", "shop", "transaction.timeout.ms", 600_000, "batch.size", 500);
        var consumer =
            cluster.consumer(
                "isolation.level",
                "read_committed",
                "group.id",
                "shop",
                "enable.auto.commit",
                false)) {
      cluster.nodes.flotilla(0, "topic", "create", "orders", "--partitions", "1");
      consumer.assign(List.of(ORDERS));
      consumer.seek(ORDERS, 0);
      producer.initTransactions();
      for (int round = 0; round < 2; round++) {
        int victim =
            round == 0
                ? admin
                    .describeTransactions(List.of("shop"))
                    .description("shop")
                    .get()
                    .coordinatorId()
                : Records.leader(cluster, "orders", 1, 2, 3);
        var offsets = Map.of(ORDERS, new OffsetAndMetadata(round + 10L));
        producer.beginTransaction();
        send(producer);
        producer.flush();
        producer.sendOffsetsToTransaction(
            Map.of(ORDERS, new OffsetAndMetadata(1)), consumer.groupMetadata());
        send(producer);
        cluster.nodes.kill(victim);
        send(producer);
        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        assertThat(consumer.endOffsets(List.of(ORDERS))).containsValue((long) read.size());
        producer.commitTransaction();
        read.addAll(Records.poll(consumer, sent.size() - read.size()));
        assertThat(consumer.committed(offsets.keySet())).isEqualTo(offsets);
        cluster.nodes.begin(victim).get(60, TimeUnit.SECONDS);
      }
      assertThat(read).hasSameSizeAs(sent).allMatch(one -> one.value().equals("" + one.offset()));
      withoutACoordinatorEachRequestGetsAnErrorThatClientsRetry(cluster);
    }
  }

  /** After a final error, Flink would drop the transaction's records. */
  private static void withoutACoordinatorEachRequestGetsAnErrorThatClientsRetry(
      KafkaCluster cluster) throws Exception {
    cluster.nodes.flotilla(0, "topic", "create", "alone", "--partitions", "1", "--replicas", "1");
    int survivor = Records.leader(cluster, "alone", 1, 2, 3);
    int port = cluster.singlePort(survivor);
    ExecutorService threads = Executors.newCachedThreadPool(); // Each request waits for 5 s.
    try (RawProducer first = new RawProducer(new RawClient(port), "alone", true).start();
        RawProducer second = first.on(new RawClient(port));
        RawProducer third = first.on(new RawClient(port));
        RawProducer fourth = first.on(new RawClient(port));
        RawProducer fifth = first.on(new RawClient(port))) {
      cluster.nodes.kill(survivor % 3 + 1);
      cluster.nodes.kill((survivor + 1) % 3 + 1);

      Future<Errors> produced = threads.submit(() -> first.send("alone", 0, "refused"));
      List<Callable<Errors>> others =
          List.of(
              () -> second.init(4),
              () -> third.add(3, "alone").get(0),
              () -> fourth.offset("shop", "alone", 0),
              fifth::commit);

      assertThat(threads.invokeAll(others))
          .extracting(Future::get)
          .containsOnly(Errors.COORDINATOR_NOT_AVAILABLE);
      assertThat(produced.get()).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
      assertThat(Records.offset(first.client, 7, "alone", -1).offset()).isZero();
    } finally {
      threads.shutdownNow();
    }
  }
}
