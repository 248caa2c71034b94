package io.flotilla.nodes.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Splitter;
import io.flotilla.batch.Murmur2;
import io.flotilla.client.Cleanup;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.client.TopicSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other people's Kafka clients go through the same story, against three nodes. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class KafkaOtherClientsTest {
  private static final int PARTITIONS = 3;
  private static final int KEYS = 10;
  private static final String VALUE = "v".repeat(200);

  private static KafkaCluster cluster;
  private static FlotillaClient grpc;
  private static SecuredKafka secured;
  private static SecuredKafka.User user;

  @TempDir Path folder;

  @BeforeAll
  static void start(@TempDir Path open, @TempDir Path closed) throws Exception {
    cluster = new KafkaCluster(3, open, Map.of("FLOTILLA_TOPICS_CLEANUP_INTERVAL", "200ms"));
    grpc = FlotillaClient.connect(String.join(",", cluster.nodes.servers()));
    secured = new SecuredKafka(3, closed);
    user =
        secured.user("app", "--publish", "login-*", "--subscribe", "login-*", "--group", "login-*");
  }

  @AfterAll
  static void stop() {
    grpc.close();
    cluster.close();
    secured.close();
  }

  @Test
  @Tag("long")
  void kcat() throws Exception {
    story(OtherClient.kcat());
  }

  @Test
  @Tag("long")
  void debiansKafkaPython() throws Exception {
    story(OtherClient.debiansKafkaPython());
  }

  @Test
  @Tag("campaign")
  void newKafkaPython() throws Exception {
    story(OtherClient.newKafkaPython());
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  @Tag("campaign")
  void confluent(String protocol) throws Exception {
    story(OtherClient.confluent(protocol));
  }

  @Test
  @Tag("campaign")
  void kafkaJs() throws Exception {
    story(OtherClient.kafkaJs());
  }

  @Test
  @Tag("campaign")
  void sarama() throws Exception {
    story(OtherClient.sarama());
  }

  @ParameterizedTest
  @ValueSource(strings = {"2.8.2", "3.9.2"})
  @Tag("campaign")
  void java(String version) throws Exception {
    story(OtherClient.java(version));
  }

  private void story(OtherClient client) throws Exception {
    Program.assume(folder, client.probe());
    Program.run(
        folder,
        Map.of(),
        "cp -r \"$REPOSITORY\"/node/src/test/kafka-clients/. .\n" + client.install());
    grpc.admin().createTopic(NewTopic.of(client.name(), PARTITIONS));
    writesWithEachCodec(client);
    readsInAGroupAndResumes(client);
    readsACompactedTopic(client);
    if (client.transactions() != OtherClient.Transactions.NOTHING) {
      seesOnlyCommittedTransactions(client);
    }
    logsIn(client);
  }

  private void writesWithEachCodec(OtherClient client) throws Exception {
    String topic = client.name();
    List<String> codecs = Splitter.on(' ').splitToList(client.codecs());

    run(client, "produce " + topic + " " + client.codecs());

    List<String> expected = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      int partition = Murmur2.partition(("key-" + i).getBytes(UTF_8), PARTITIONS);
      for (String codec : codecs) {
        expected.add("%d key-%d %s codec=%s".formatted(partition, i, VALUE, codec));
      }
    }
    assertThat(events(topic))
        .map(line -> line.replaceFirst(" \\d+", ""))
        .containsExactlyInAnyOrderElementsOf(expected);
    // A client that misjudges the broker's versions turns compression off, and says nothing.
    try (RawClient raw = new RawClient(cluster.singlePort(1))) {
      assertThat(Records.batches(Records.read(raw, Records.fetch(topic, 0).setMaxWaitMs(10_000))))
          .isNotEmpty()
          .allSatisfy(batch ->
              assertThat(new String(batch.iterator().next().headers()[0].value(), UTF_8))
                  .isEqualTo(batch.compressionType().name));
    }
  }

  private void readsInAGroupAndResumes(OtherClient client) throws Exception {
    String topic = client.name();
    List<String> first = events(topic);
    assertThat(run(client, "consume " + topic + " " + first.size()))
        .containsExactlyInAnyOrderElementsOf(first);

    publish(topic, IntStream.range(0, KEYS).mapToObj(i -> "key-" + i).toList());

    assertThat(run(client, "consume " + topic + " " + KEYS))
        .containsExactlyInAnyOrderElementsOf(
            events(topic).stream().filter(line -> !first.contains(line)).toList());
  }

  /** Compaction removes parts of batches, whole batches, and the last offsets. */
  private void readsACompactedTopic(OtherClient client) throws Exception {
    String topic = "compacted-" + client.name();
    TopicSettings settings =
        TopicSettings.NONE
            .withCleanup(Cleanup.COMPACT)
            .withCompactionLagMin(Duration.ZERO)
            .withCompactionDirtyPercent(1)
            .withTombstoneRetention(Duration.ZERO);
    grpc.admin().createTopic(NewTopic.of(topic, 1).withSettings(settings));
    try (var producer = cluster.producer("compression.type", "gzip", "linger.ms", 5_000)) {
      // Each string is a batch, and a capital letter deletes its key.
      for (String keys : List.of("abcd", "ac", "c", "ee", "E")) {
        for (String key : Splitter.fixedLength(1).split(keys)) {
          var record =
              new ProducerRecord<>(
                  topic, key.toLowerCase(Locale.ROOT), key.equals("E") ? null : keys);
          record.headers().add("codec", "gzip".getBytes(UTF_8));
          var unused = producer.send(record);
        }
        producer.flush();
      }
    }
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(events(topic))
                .map(line -> line.substring(2, 5))
                .containsExactly("1 b", "3 d", "4 a", "6 c"));

    try (Program reader =
        new Program(folder, open(), client.command() + " read " + topic + " 5 0")) {
      reader.awaitLines(4);
      publish(topic, List.of("f"));
      assertThat(reader.awaitSuccess()).isEqualTo(events(topic));
    }
    assertThat(run(client, "read " + topic + " 4 2")).isEqualTo(events(topic).subList(1, 5));
    assertThat(run(client, "read " + topic + " 1 8")).isEqualTo(events(topic).subList(4, 5));
  }

  /** Aborted events are at the start, in the middle and at the end, and no marker follows them. */
  private void seesOnlyCommittedTransactions(OtherClient client) throws Exception {
    String topic = "transactions-" + client.name();
    grpc.admin().createTopic(NewTopic.of(topic, 1));
    List<String> outcomes = List.of("abort", "commit", "abort", "commit", "abort");
    if (client.transactions() == OtherClient.Transactions.READS_AND_WRITES) {
      run(client, "transact " + topic + " " + String.join(" ", outcomes));
      try (var consumer = cluster.consumer("group.id", topic)) {
        assertThat(consumer.committed(Set.of(new TopicPartition(topic, 0))).values())
            .map(OffsetAndMetadata::offset)
            .containsExactly(3L);
      }
    } else {
      transact(topic, outcomes);
    }

    try (Program reader =
        new Program(folder, open(), client.command() + " read " + topic + " 3 0")) {
      reader.awaitLines(2);
      publish(topic, List.of("plain"));
      assertThat(reader.awaitSuccess())
          .containsExactly(
              "0 1 commit v codec=none",
              "0 3 commit v codec=none",
              "0 5 plain " + VALUE + " codec=ours");
    }
  }

  private static void transact(String topic, List<String> outcomes) throws Exception {
    try (var producer = cluster.producer("transactional.id", topic)) {
      producer.initTransactions();
      for (String outcome : outcomes) {
        producer.beginTransaction();
        var record = new ProducerRecord<>(topic, outcome, "v");
        record.headers().add("codec", "none".getBytes(UTF_8));
        producer.send(record).get();
        if (outcome.equals("commit")) {
          producer.commitTransaction();
        } else {
          producer.abortTransaction();
        }
      }
    }
  }

  private void logsIn(OtherClient client) throws Exception {
    String topic = "login-" + client.name();
    secured.nodes.flotilla("topic", "create", topic, "--partitions", "" + PARTITIONS);
    Path ca = Files.writeString(folder.resolve("ca.pem"), secured.nodes.cluster.caPem());
    Map<String, String> login =
        new HashMap<>(
            Map.of(
                "SERVERS",
                KafkaCluster.HOST + ":" + secured.port(1),
                "CA",
                ca.toString(),
                "NAME",
                user.name(),
                "TOKEN",
                user.token()));
    for (String mechanism : List.of("PLAIN", "SCRAM-SHA-256")) {
      login.put("MECHANISM", mechanism);
      Program.run(folder, login, client.command() + " produce " + topic + " none");
    }
    login.put("MECHANISM", "SCRAM-SHA-512");
    assertThat(Program.run(folder, login, client.command() + " consume " + topic + " " + 2 * KEYS))
        .hasSize(2 * KEYS)
        .doesNotHaveDuplicates();
  }

  private static Map<String, String> open() {
    return Map.of("SERVERS", cluster.servers());
  }

  private List<String> run(OtherClient client, String arguments) throws Exception {
    return Program.run(folder, open(), client.command() + " " + arguments);
  }

  private static void publish(String topic, List<String> keys) {
    try (Producer producer = grpc.producer()) {
      keys.stream()
          .map(key -> producer.publish(topic, Event.of(key, VALUE).withHeader("codec", "ours")))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  /** What our client reads, in the programs' format. */
  private static List<String> events(String topic) {
    List<String> lines = new ArrayList<>();
    var all = SubscribeOptions.builder().topic(topic).from(StartPosition.earliest()).untilEnd(true);
    try (Subscriber subscriber = grpc.subscribe(all.build())) {
      subscriber.forEach((ReceivedEvent one) ->
          lines.add(
              "%d %d %s %s codec=%s"
                  .formatted(
                      one.partition(),
                      one.offset(),
                      one.keyText(),
                      one.valueText(),
                      one.headerText("codec"))));
    }
    return lines;
  }
}
