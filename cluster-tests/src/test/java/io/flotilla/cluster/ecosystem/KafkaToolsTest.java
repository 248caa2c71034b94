package io.flotilla.cluster.ecosystem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ca.ClusterFile;
import io.flotilla.client.FlotillaClient;
import io.flotilla.cluster.harness.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's command line tools against a secured node. */
@Tag("campaign")
class KafkaToolsTest {

  private static final TestCluster cluster = TestCluster.of(1).withKafka();

  @TempDir static Path secrets;
  private static Clients operator;
  private static Clients anna;

  @RegisterExtension final Programs programs = new Programs();

  @BeforeAll
  static void start() throws IOException {
    ClusterFile keys = ClusterFile.create(Instant.now());
    Path file = secrets.resolve(ClusterFile.NAME);
    keys.write(file);
    Path ca = Files.writeString(secrets.resolve("ca.pem"), keys.caPem());
    cluster.with("security.cluster-file: " + file).start();
    try (FlotillaClient root =
        FlotillaClient.builder(cluster.servers())
            .trust(ca)
            .token(() -> keys.adminToken("test", Instant.now()))
            .build()) {
      operator = login(ca, "olga", root.access().createUser("olga", List.of("admin"), List.of()));
      anna = login(ca, "anna", root.access().createUser("anna", List.of(), List.of()));
    }
  }

  private static Clients login(Path ca, String user, String token) {
    return Clients.of(cluster.kafkaServers())
        .with("security.protocol", "SASL_SSL")
        .with("ssl.truststore.type", "PEM")
        .with("ssl.truststore.location", ca.toString())
        .with("sasl.mechanism", "PLAIN")
        .with(
            "sasl.jaas.config",
            "org.apache.kafka.common.security.plain.PlainLoginModule required"
                + " username=\"%s\" password=\"%s\";".formatted(user, token));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void install() throws IOException {
    programs.installKafka(Jars.KAFKA);
    programs.write(
        "client.properties",
        operator.settings().entrySet().stream()
            .map(each -> each.getKey() + "=" + each.getValue())
            .collect(Collectors.joining("\n")));
  }

  @Test
  void topicsAreCreatedGrownDescribedAndDeleted() {
    assertThat(
            run("kafka-topics.sh --create --topic logs --partitions 2 --config retention.ms=60000"))
        .contains("Created topic logs.");
    assertThat(programs.fail(connected("kafka-topics.sh --create --topic logs")))
        .contains("TopicExistsException");
    run("kafka-topics.sh --alter --topic logs --partitions 3");
    assertThat(run("kafka-topics.sh --describe --topic logs"))
        .contains(
            "PartitionCount: 3 ReplicationFactor: 1",
            "retention.ms=60000",
            "Partition: 2 Leader: 1 Replicas: 1 Isr: 1");
    assertThat(run("kafka-topics.sh --list").lines()).contains("logs");
    run("kafka-topics.sh --delete --topic logs");
    assertThat(run("kafka-topics.sh --list").lines()).doesNotContain("logs");
  }

  @Test
  void theToolsForTheClusterGetTheirAnswers() throws Exception {
    operator.create("placed", 1, Map.of());
    programs.write(
        "plan.json",
        """
        {"version": 1, "partitions": [{"topic": "placed", "partition": 0, "replicas": [1]}]}
        """);

    assertThat(run("kafka-reassign-partitions.sh --verify --reassignment-json-file plan.json"))
        .contains("placed-0 is completed");
    assertThat(programs.run(connected("kafka-features.sh") + " describe"))
        .containsPattern("metadata.version.*4.3-IV0");
    assertThat(programs.run(connected("kafka-metadata-quorum.sh") + " describe --status"))
        .containsPattern("LeaderId: +1")
        .containsPattern("MaxFollowerLag: +0");
  }

  @Test
  void anOpenTransactionIsFoundAndTerminated() throws Exception {
    operator.create("ledger", 1, Map.of());
    String tool = connected("kafka-transactions.sh");
    try (var producer =
        operator
            .with("transactional.id", "shop")
            .with("transaction.timeout.ms", "600000")
            .producer()) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("ledger", "open")).get();

      assertThat(programs.run(tool + " list")).containsPattern("shop.*Ongoing");
      assertThat(programs.run(tool + " describe --transactional-id shop"))
          .containsPattern("Ongoing.*ledger-0");
      assertThat(programs.run(tool + " describe-producers --topic ledger --partition 0"))
          .containsPattern("(?m)^\\d+\\s+0\\s.*\\s0\\s*$");
      assertThat(programs.run(tool + " find-hanging --topic ledger --max-transaction-timeout 0"))
          .contains("StartOffset")
          .doesNotContain("ledger");
      programs.run(tool + " forceTerminateTransaction --transactionalId shop");
      assertThatThrownBy(producer::commitTransaction).hasStackTraceContaining("ProducerFenced");
    }
  }

  @Test
  void settingsAreChangedAndDescribed() throws Exception {
    operator.create("prices", 1, Map.of("retention.ms", "60000"));
    String alter = "kafka-configs.sh --topic prices --alter ";

    run(
        alter
            + "--add-config 'cleanup.policy=[compact,delete],segment.ms=600000'"
            + " --delete-config retention.ms");

    assertThat(run("kafka-configs.sh --topic prices --describe"))
        .contains(" cleanup.policy=compact,delete ", " segment.ms=600000 ")
        .doesNotContain("retention.ms");
    assertThat(programs.fail(connected(alter + "--add-config message.timestamp.type=ArrivalTime")))
        .contains("InvalidConfigurationException", "message.timestamp.type");
    assertThat(run("kafka-configs.sh --broker 1 --describe --all")).contains(" num.partitions=1 ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void groupsAreListedDescribedResetAndDeleted(String protocol) throws Exception {
    String topic = "orders-" + protocol;
    String group = "billing-" + protocol;
    String tool = "kafka-consumer-groups.sh --group " + group;
    operator.create(topic, 1, Map.of());
    operator.send(IntStream.range(0, 10).mapToObj(n -> new ProducerRecord<>(topic, "" + n)));
    Clients member =
        operator
            .with("group.id", group)
            .with("group.protocol", protocol)
            .with("client.id", "biller")
            .with("enable.auto.commit", false)
            .with("auto.offset.reset", "earliest");

    try (var consumer = member.consumer()) {
      consumer.subscribe(List.of(topic));
      Clients.poll(consumer, read -> read.size() == 10);
      consumer.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(7)));

      assertThat(run("kafka-consumer-groups.sh --list --state --type"))
          .containsIgnoringCase(group + " " + protocol + " Stable");
      assertThat(run(tool + " --describe"))
          .containsPattern(group + " " + topic + " 0 7 10 3 \\S+ \\S+ biller");
      assertThat(run(tool + " --describe --members --verbose"))
          .contains(" biller 1 ", topic + ":0");
      assertThat(run(tool + " --delete")).contains("GroupNotEmptyException");
    }

    run(tool + " --reset-offsets --topic " + topic + " --shift-by -5 --execute");
    assertThat(run(tool + " --describe")).contains("has no active members", topic + " 0 2 10 8 ");
    assertThat(run(tool + " --delete")).contains("was successful");
    assertThat(run("kafka-consumer-groups.sh --list")).doesNotContain(group);
  }

  @Test
  void shareGroupsAreConfiguredReadDescribedResetAndDeleted() throws Exception {
    operator.create("jobs", 1, Map.of());
    operator.send(
        IntStream.range(0, 20_000).mapToObj(i -> new ProducerRecord<>("jobs", "job" + i)));
    String tool = "kafka-share-groups.sh --group q";
    String earliest = "share.auto.offset.reset=earliest";

    run("kafka-configs.sh --group q --alter --add-config " + earliest);
    assertThat(run("kafka-configs.sh --entity-type groups --describe")).contains(earliest);
    assertThat(run("kafka-console-share-consumer.sh --group q --topic jobs --max-messages 3"))
        .contains("job0", "job2");
    assertThat(run("kafka-groups.sh --list")).contains("q Share share");
    assertThat(run(tool + " --describe")).contains("q jobs 0 3 19997");

    run(tool + " --reset-offsets --all-topics --to-earliest --execute");
    assertThat(run("kafka-share-consumer-perf-test.sh --group q --topic jobs --num-records 20000"))
        .contains(" 20000,");
    assertThat(run(tool + " --describe --state")).contains(" Empty 0");
    assertThat(run(tool + " --delete-offsets --topic jobs")).contains("jobs Successful");
    assertThat(run(tool + " --delete")).contains("was successful");
  }

  @Test
  void passwordsAndQuotasAreSetAndDescribed() throws Exception {
    String alter = "kafka-configs.sh --alter --entity-type users --entity-name bob --add-config ";
    run(alter + "SCRAM-SHA-512=[password=secret]");
    run(alter + "producer_byte_rate=1048576");

    assertThat(run("kafka-configs.sh --describe --entity-type users"))
        .contains("SCRAM-SHA-512=iterations=4096", "producer_byte_rate=1048576");
  }

  @Test
  void aclsAreAddedEnforcedListedAndRemoved() throws Exception {
    operator.create("payments", 1, Map.of());
    String acls =
        " --allow-principal User:anna --producer --consumer --topic pay --group pay"
            + " --resource-pattern-type prefixed";
    assertAnnaIsRefused();

    run("kafka-acls.sh --add" + acls);

    anna.send(Stream.of(new ProducerRecord<>("payments", "1")));
    assertThat(anna.read("payments")).hasSize(1);
    assertThat(run("kafka-acls.sh --list --principal User:anna"))
        .contains(
            "resourceType=TOPIC, name=pay, patternType=PREFIXED",
            "resourceType=GROUP, name=pay, patternType=PREFIXED",
            "principal=User:anna, host=*, operation=WRITE, permissionType=ALLOW");

    run("kafka-acls.sh --remove --force" + acls);

    assertThat(run("kafka-acls.sh --list")).doesNotContain("User:anna");
    assertAnnaIsRefused();
  }

  private static void assertAnnaIsRefused() {
    assertThatThrownBy(() -> anna.send(Stream.of(new ProducerRecord<>("payments", "0"))))
        .hasCauseInstanceOf(TopicAuthorizationException.class);
  }

  /** The output, with one space between columns. */
  private String run(String command) {
    return programs.run(connected(command)).replaceAll("[ \t]+", " ");
  }

  private static String connected(String command) {
    return command
        + " --bootstrap-server "
        + cluster.kafkaServers()
        + " --command-config client.properties";
  }
}
