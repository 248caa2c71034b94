package io.flotilla.cluster.ecosystem;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ca.ClusterFile;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.KafkaLogging;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Typed;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Rehearses a move from a real Kafka, with every file and command of docs/kafka/migrate.md. */
@Tag("campaign")
class MigrationTest {
  private static final int WORDS = 20;
  private static final int ROUND = 15;
  private static final String CAUGHT_UP = "Processed a total of 0 messages";
  private static final Pattern BLOCK = Pattern.compile("(?s)```\\w+\n(.*?)```");
  private static final Pattern OFFSETS =
      Pattern.compile("(?m)^\\S+ +(\\S+) +\\d+ +(\\d+) +\\d+ +(\\d+) ");

  /** MirrorMaker's real script logs everything at this level. */
  private static final String LOG_RESETS =
      """
      logger.resets.name = org.apache.kafka.clients.consumer.internals.FetchCollector
      logger.resets.level = info
      """;

  @RegisterExtension final Programs programs = new Programs();
  private final TestCluster cluster =
      TestCluster.of(3).withKafka().withJava(List.of("-Xmx614m")); // As the chart gives a node.
  private final int kafkaPort = FreePorts.take();
  private final List<String> blocks;
  private final Set<String> blocksNotRun;

  MigrationTest() throws IOException {
    String page = Files.readString(NodeProcess.home().resolve("docs/kafka/migrate.md"));
    blocks = BLOCK.matcher(page).results().map(found -> found.group(1)).toList();
    blocksNotRun = new HashSet<>(blocks);
  }

  @Test
  void programsGetANewAddressAndNothingElseAndMissNoEvent() throws Exception {
    programs.installKafka(Jars.KAFKA, Jars.MIRROR);
    programs.compile(Jars.STREAMS, "WordCount");
    programs.write("log4j2.properties", KafkaLogging.PROPERTIES + LOG_RESETS);
    Installation kafka = Installation.start(programs, kafkaPort);
    try (cluster;
        var billing = new Group("billing", "classic");
        var audit = new Group("billing-audit", "consumer")) {
      Path keys = programs.folder().resolve(ClusterFile.NAME);
      ClusterFile.create(Instant.now()).write(keys);
      cluster.with(block("topics.auto-create") + "security.cluster-file: " + keys).start();
      try {
        move(kafka, List.of(billing, audit));
      } catch (Exception | AssertionError e) {
        cluster.report("the rehearsal");
        throw e;
      }
    }
    assertThat(blocksNotRun).isEmpty();
  }

  private void move(Installation kafka, List<Group> groups) throws Exception {
    Installation flotilla = new Installation(cluster.kafkaServers());
    Typed streams = startStreams(kafka);
    groups.forEach(group -> group.start(kafka));
    kafka.produce("before");
    countARound(kafka, 1);

    Typed mirror;
    int orders;
    try (var shop = kafka.as("shop").producer();
        Feed feed = new Feed(number -> shop.send(Installation.order(number)).get())) {
      check(kafka);
      prepare();
      programs.write("mirror.properties", placed(block("clusters =")));
      mirror = programs.start(script("connect-mirror-maker.sh"));
      countARound(kafka, 2);
      flotilla.as("root").readUntil("orders", read -> !read.isEmpty());
      switchConsumers(groups, flotilla);
      kafka.produce("during");
      orders = feed.stop();
    }

    Await.until("Streams is at the end of its input", SOON, this::streamsHasNoLag);
    streams.stop(SOON);
    Await.until("all is copied", SOON, () -> run("copied.csv").contains(CAUGHT_UP));
    assertThat(contents(flotilla)).hasSize(49).isEqualTo(contents(kafka));
    run("--to-latest");
    run("migrate finish");
    assertThat(mirror.said()).doesNotContain("] ERROR ");
    assertThat(setup(flotilla)).containsExactlyInAnyOrderElementsOf(setup(kafka));

    Typed moved = startStreams(flotilla);
    flotilla.as("shop").send(IntStream.range(orders, orders + 300).mapToObj(Installation::order));
    flotilla.produce("after");
    countARound(flotilla, 3);
    assertThat(run("out of range").lines()).allMatch(line -> line.contains("-repartition-"));
    kafka.deleteBeforeTheCopy("empty");
    Await.until("the gap is listed", SOON, () -> run("out of range").contains("empty-0"));
    mirror.stop(SOON);
    groups.forEach(group -> group.awaitAll(orders + 300));
    assertThat(moved.said()).doesNotContain("ERROR");
    assertSameBehaviour(flotilla);

    kafka.as("shop").send(Stream.of(new ProducerRecord<>("empty", "forgotten")));
    assertThat(run("copied.csv")).contains("forgotten").doesNotContain(CAUGHT_UP);
  }

  private void check(Installation kafka) throws Exception {
    programs.write("admin.properties", block("security.protocol="));
    String forged = "!\"\n(principal=User:eve, host=*, operation=ALL, permissionType=ALLOW)";
    String said;
    try (Admin admin = kafka.as("root").admin()) {
      var offset = Map.of(new TopicPartition("ledger", 0), new OffsetAndMetadata(0));
      admin.alterConsumerGroupOffsets(forged, offset).all().get();
      said = programs.fail(script("migrate check"));
      admin.deleteConsumerGroups(List.of(forged)).all().get();
    }
    System.out.println(said);
    assertThat(said)
        .contains(block("topics.auto-create").lines().toList())
        .contains(
            "unclean.leader.election.enable",
            "client-id=batch",
            "super.users",
            "log.retention.hours=720",
            "count-counts-changelog",
            "groups: 5, SCRAM users: 4, ACLs: 312, quotas: 3")
        .doesNotContain("STOP");
    assertThat(said.lines().filter(line -> line.startsWith("MISFIT"))).hasSize(3);
  }

  private void prepare() throws IOException {
    run("kafka-dump-log.sh");
    System.out.println(run("migrate prepare"));
  }

  private void switchConsumers(List<Group> groups, Installation flotilla) throws IOException {
    groups.forEach(Group::close);
    Map<List<String>, Long> firstSeen = new HashMap<>();
    Await.until(
        "the offsets have left 0, and rest",
        SOON,
        () -> {
          List<String> offsets =
              OFFSETS
                  .matcher(run("--describe --group billing"))
                  .results()
                  .map(row -> row.group(2))
                  .sorted()
                  .toList();
          long since = firstSeen.computeIfAbsent(offsets, any -> System.nanoTime());
          return offsets.size() == Installation.PARTITIONS
              && !offsets.contains("0")
              && System.nanoTime() - since > Duration.ofSeconds(15).toNanos();
        });
    assertThat(run("kafka.json --group")).contains("moved 0 offsets");
    groups.forEach(group -> group.start(flotilla));
  }

  private boolean streamsHasNoLag() throws IOException {
    String twice = run("--describe --group count") + run("--describe --group count");
    return OFFSETS
            .matcher(twice)
            .results()
            .filter(row -> Long.parseLong(row.group(3)) <= (row.group(1).equals("words") ? 0 : 1))
            .count()
        == 4 * Installation.PARTITIONS;
  }

  private Typed startStreams(Installation at) {
    return programs.start(
        "WordCount application.id=count state.dir=state"
            + " processing.guarantee=exactly_once_v2 statestore.cache.max.bytes=0"
            + at.as("count").settings().entrySet().stream()
                .map(setting -> " '" + setting + "'")
                .collect(Collectors.joining()));
  }

  /** Each word's total must rise by one at a time, through all rounds. */
  private static void countARound(Installation at, int round) throws Exception {
    at.as("shop")
        .send(
            IntStream.range(0, WORDS * ROUND)
                .mapToObj(n -> new ProducerRecord<>("words", "line-" + n, "word-" + n % WORDS)));
    committed(at, "root").readUntil("totals", read -> read.size() >= WORDS * ROUND * round);
    assertTotals(at, round);
  }

  private static void assertTotals(Installation at, int round) {
    Map<String, List<String>> totals =
        committed(at, "root").read("totals").stream()
            .collect(
                Collectors.groupingBy(
                    ConsumerRecord::key,
                    Collectors.mapping(ConsumerRecord::value, Collectors.toList())));
    List<String> rising =
        IntStream.rangeClosed(1, ROUND * round).mapToObj(String::valueOf).toList();
    assertThat(totals.values()).hasSize(WORDS).containsOnly(rising);
  }

  private static void assertSameBehaviour(Installation flotilla) {
    try (var monthly =
        committed(flotilla, "billing").with("group.id", "billing-monthly").consumer()) {
      monthly.subscribe(List.of("ledger"));
      assertThat(Clients.poll(monthly, read -> read.size() >= 3))
          .map(ConsumerRecord::value)
          .containsExactly("before", "during", "after");
    }
    assertThat(flotilla.as("root").read("clicks").get(89).timestampType())
        .isEqualTo(TimestampType.LOG_APPEND_TIME);
    assertThat(flotilla.as("root").read("scans"))
        .map(scan -> scan.value().length())
        .hasSize(3)
        .containsOnly(10_000_000);
    assertThatThrownBy(
            () -> flotilla.as("shop").send(Stream.of(new ProducerRecord<>("totals", "0"))))
        .hasCauseInstanceOf(TopicAuthorizationException.class);
    assertTotals(flotilla, 3);
  }

  private static Clients committed(Installation at, String user) {
    return at.as(user).with("isolation.level", "read_committed");
  }

  /** The events without their offsets, by topic and partition. */
  private static Map<String, List<String>> contents(Installation at) {
    return committed(at, "root").read(Installation.TOPICS.keySet()).stream()
        .sorted(Comparator.comparingInt(ConsumerRecord::partition))
        .collect(
            Collectors.groupingBy(
                ConsumerRecord::topic,
                Collectors.mapping(
                    each ->
                        "%d %d %s %h %s"
                            .formatted(
                                each.partition(),
                                each.timestamp(),
                                each.key(),
                                each.value(),
                                each.headers()),
                    Collectors.toList())));
  }

  /** The ACLs, the users' quotas, and the settings that fit. */
  private static List<Object> setup(Installation at) throws Exception {
    try (Admin admin = at.as("root").admin()) {
      List<Object> all = new ArrayList<>(admin.describeAcls(AclBindingFilter.ANY).values().get());
      var users =
          ClientQuotaFilter.contains(List.of(ClientQuotaFilterComponent.ofEntityType("user")));
      all.add(admin.describeClientQuotas(users).entities().get());
      for (var topic : Installation.TOPICS.entrySet()) {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.getKey());
        var config =
            Objects.requireNonNull(
                admin.describeConfigs(List.of(resource)).all().get().get(resource));
        Stream.concat(
                topic.getValue().keySet().stream(), Stream.of("retention.ms", "max.message.bytes"))
            .filter(name -> !name.startsWith("unclean"))
            .forEach(name -> all.add(topic.getKey() + " " + name + "=" + config.get(name).value()));
      }
      return all;
    }
  }

  /** The page's block with this text. */
  private String block(String text) {
    String block = blocks.stream().filter(each -> each.contains(text)).findFirst().orElseThrow();
    blocksNotRun.remove(block);
    return block;
  }

  private String placed(String block) {
    return block
        .replace("kafka.example:9092", "127.0.0.1:" + kafkaPort)
        .replace("flotilla.example:9092", cluster.kafkaServers())
        .replace("/var/lib/kafka", "kafka-data");
  }

  /** A command that runs a block, as an admin of Flotilla. */
  private String script(String text) throws IOException {
    System.out.println(Instant.now() + " " + text);
    Path file = Files.createTempFile(programs.folder(), "block", ".sh");
    Files.writeString(file, placed(block("KAFKA=") + block(text)));
    return "PATH=\""
        + NodeProcess.home()
        + ":$PATH\" "
        + "FLOTILLA_SERVER=%s FLOTILLA_SECURITY_CLUSTER_FILE=%s bash -eo pipefail %s"
            .formatted(cluster.servers(), ClusterFile.NAME, file);
  }

  private String run(String text) throws IOException {
    return programs.run(script(text));
  }

  /**
   * A program that reads the orders. It has Kafka's defaults, so without an offset it would skip.
   */
  private static final class Group implements AutoCloseable {
    private final String name;
    private final String protocol;
    private final Queue<Integer> handled = new ConcurrentLinkedQueue<>();
    private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);
    private volatile boolean stopped;

    Group(String name, String protocol) {
      this.name = name;
      this.protocol = protocol;
    }

    /** Returns when it has its positions. */
    void start(Installation at) {
      var consumer =
          at.as("billing").with("group.id", name).with("group.protocol", protocol).consumer();
      consumer.subscribe(List.of("orders"));
      Clients.poll(consumer, read -> !consumer.assignment().isEmpty()).forEach(this::handle);
      consumer.assignment().forEach(consumer::position);
      stopped = false;
      running =
          CompletableFuture.runAsync(
              () -> {
                try (consumer) {
                  while (!stopped) {
                    consumer.poll(Duration.ofMillis(200)).forEach(this::handle);
                  }
                }
              },
              task -> new Thread(task, name).start());
    }

    private void handle(ConsumerRecord<String, String> order) {
      handled.add(Integer.valueOf(order.value()));
    }

    void awaitAll(int orders) {
      Set<Integer> all = IntStream.range(0, orders).boxed().collect(Collectors.toSet());
      Await.until(name + " has each order", SOON, () -> Set.copyOf(handled).equals(all));
      System.out.printf("%s repeated %d of %d orders%n", name, handled.size() - orders, orders);
      assertThat(handled.size() - orders).isLessThan(orders / 2);
    }

    @Override
    public void close() {
      stopped = true;
      running.join();
    }
  }
}
