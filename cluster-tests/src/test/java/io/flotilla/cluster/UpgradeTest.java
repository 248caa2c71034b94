package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.Main;
import io.flotilla.client.Event;
import io.flotilla.client.FeatureLevels;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.TopicPartition;
import io.flotilla.cluster.check.Checker;
import io.flotilla.cluster.check.History;
import io.flotilla.cluster.check.Write.Outcome;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Build;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Restoring;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.monitoring.Scrape;
import io.flotilla.cluster.sabotage.Saboteur;
import io.flotilla.cluster.workload.KafkaClients;
import io.flotilla.cluster.workload.ReplicaDump;
import io.flotilla.cluster.workload.Restarts;
import io.flotilla.cluster.workload.Verdict;
import io.flotilla.cluster.workload.Workload;
import io.flotilla.node.core.Seeds;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.proto.types.v1.ReceivedEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nodes of two versions run side by side under load, and no publish fails. Every node can be
 * downgraded until an operator enables the new features. One older version is this build, limited
 * to the previous feature level. The other is the last release, which {@code .ci/last-release}
 * builds.
 */
@Tag("long")
class UpgradeTest {
  private static final Duration STOP_MAX = Duration.ofSeconds(45);

  /** More than the writer publishes at once. */
  private static final int SOME = 200;

  private static final int OLDER = FeatureLevel.oldest();
  private static final int NEWER = FeatureLevel.newest();

  /** A folder that is named after the last release's version, with its jars in {@code lib}. */
  private static final String RELEASED = System.getProperty("flotilla.released", "");

  /** The home of a JDK 17, the oldest Java on which the client of 0.2.0 runs. */
  private static final String JAVA_17 = System.getProperty("flotilla.java17", "");

  /** The last release has no ahead-of-time cache here, so each start would verify its bytecode. */
  private static final String UNVERIFIED = "-XX:-BytecodeVerificationRemote";

  private static final String UNLOCK = "-XX:+UnlockDiagnosticVMOptions";

  @TempDir Path folder;

  private static void run(TestCluster cluster, int exitCode, String says, String... words) {
    Script.Result result = cluster.flotilla(words);
    assertThat(result.output()).contains(says);
    assertThat(result.exitCode()).isEqualTo(exitCode);
  }

  private static FeatureLevels features(TestCluster cluster) {
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      return client.admin().describeCluster(false).features();
    }
  }

  private static void awaitMetrics(TestCluster cluster, int level, int supported) {
    Await.until(
        "metrics show feature level " + level + " of " + supported,
        SOON,
        () -> {
          Scrape metrics = Scrape.of(cluster);
          return metrics.max("flotilla_feature_level") == level
              && metrics.max("flotilla_feature_level_supported") == supported;
        });
  }

  /** Writes the Java argument file that selects the build for the next node start. */
  private Path install(List<String> build) throws IOException {
    return Files.write(
        folder.resolve("build"), build.stream().map(each -> '"' + each + '"').toList());
  }

  /** Java's arguments for this build at a feature level. */
  private static List<String> build(int level) {
    return level == OLDER ? Saboteur.options(OLDER) : List.of();
  }

  private void start(TestCluster cluster, int node, List<String> build) throws IOException {
    install(build);
    cluster.start(node);
  }

  private void restart(TestCluster cluster, Workload workload, int node, List<String> build)
      throws IOException {
    cluster.node(node).terminate(STOP_MAX);
    start(cluster, node, build);
    Restarts.awaitReady(cluster, node, workload);
  }

  private static String releasedClassPath() {
    return Build.classPath(Path.of(RELEASED, "lib"));
  }

  private static List<String> released() {
    return List.of(ClassPathTest.JDK_CACHE, UNLOCK, UNVERIFIED, "-cp", releasedClassPath());
  }

  /** Runs the command line of the last release, which uses that release's client. */
  private String runReleased(TestCluster cluster, String words) {
    List<String> command = new ArrayList<>(List.of(UNLOCK, UNVERIFIED, Main.class.getName()));
    command.addAll(List.of((words + " --server " + cluster.servers()).split(" ", -1)));
    return runOnRelease(System.getProperty("java.home"), command).output();
  }

  private Script.Result runOnRelease(String javaHome, List<String> arguments) {
    List<String> command = new ArrayList<>(List.of(Path.of(javaHome, "bin", "java").toString()));
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(List.of("-cp", releasedClassPath()));
    command.addAll(arguments);
    return Script.in(folder).run(SOON, command.toArray(String[]::new)).succeeded();
  }

  private static void awaitReleasedNodes(TestCluster cluster, int count) {
    String version = Path.of(RELEASED).getFileName().toString();
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      Await.until(
          count + " nodes run " + version,
          SOON,
          () ->
              client.admin().describeCluster(false).nodes().stream()
                      .filter(node -> node.version().equals(version))
                      .count()
                  == count);
    }
  }

  /** Appends a letter. Returns all letters, as a member of a Kafka group reads and commits them. */
  private static List<String> writeAndReadWithKafka(TestCluster cluster, String letter)
      throws Exception {
    String servers = cluster.kafkaServers();
    Map<String, Object> member = Map.of("group.id", "kafka", "auto.offset.reset", "earliest");
    try (var admin = KafkaClients.admin(servers, Map.of());
        var producer = KafkaClients.producer(servers, Map.of());
        var consumer = KafkaClients.consumer(servers, member)) {
      Await.until(
          "all nodes have Kafka addresses",
          SOON,
          () -> admin.describeCluster().nodes().get().size() == 3);
      long offset = producer.send(new ProducerRecord<>("letters", letter)).get().offset();
      consumer.subscribe(List.of("letters"));
      List<String> read = new CopyOnWriteArrayList<>();
      Await.until(
          "the Kafka group has all letters",
          SOON,
          () -> {
            consumer.poll(Duration.ofMillis(200)).forEach(one -> read.add(one.value()));
            return read.size() > offset;
          });
      consumer.commitSync();
      return read;
    }
  }

  private static void begin(KafkaProducer<String, String> producer, String bill) throws Exception {
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("bills", bill)).get();
  }

  private void assertReleasedClientGetsOnlyCommittedEvents(TestCluster cluster) throws Exception {
    cluster.createTopic("bills", 1);
    String servers = cluster.kafkaServers();
    String read = "subscribe bills --from earliest -o bill:{{value}} ";
    try (var good = KafkaClients.producer(servers, Map.of("transactional.id", "good"));
        var bad = KafkaClients.producer(servers, Map.of("transactional.id", "bad"));
        FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      good.initTransactions();
      bad.initTransactions();
      client.atomic("first").publish("bills", Event.of("first")).commit();
      begin(bad, "aborted");
      bad.abortTransaction();
      begin(good, "open");
      begin(bad, "open, then aborted");
      client.atomic("last").publish("bills", Event.of("last")).commit();
      bad.send(new ProducerRecord<>("bills", "aborted at the end")).get();

      client.admin().commitOffsets("tax", Map.of(new TopicPartition("bills", 0), 0L));
      var member =
          CompletableFuture.supplyAsync(() -> runReleased(cluster, read + "--group tax --max 3"));
      Await.until(
          "the member has read up to the open transactions",
          SOON,
          () ->
              member.isDone()
                  || client.admin().committedOffsets("tax", "bills").stream()
                      .anyMatch(one -> Objects.requireNonNullElse(one.offset(), 0L) > 0));
      good.commitTransaction();
      bad.abortTransaction();

      for (String output : List.of(member.get(), runReleased(cluster, read + "--until-end"))) {
        assertThat(output.lines().filter(line -> line.startsWith("bill:")))
            .containsExactly("bill:first", "bill:open", "bill:last");
      }
    }
  }

  /** Both versions have written to this backup. */
  private static void backUpAndRestore(TestCluster cluster, String url, History orders) {
    run(cluster, 0, "", "backup", "now");
    List<ReceivedEvent> letters = ReplicaDump.read(cluster.wire(1), "letters", 0);
    cluster.killAll();
    try (TestCluster next = TestCluster.of(1).start();
        FlotillaClient client = FlotillaClient.connect(next.servers())) {
      new Restoring(client.admin().backups(), SOON).cluster(url);

      ReplicaDump.recordRestored(next::wire, "orders", orders);
      assertThat(Checker.check(orders)).isEmpty();
      assertThat(ReplicaDump.read(next.wire(1), "letters", 0)).isEqualTo(letters);
      assertThat(client.admin().committedOffsets("archive", "letters").get(0).offset()).isOne();
    }
  }

  private static void assumeSet(String property, String otherwise) {
    if (property.isEmpty()) {
      System.out.println("SKIPPED: " + otherwise);
      Assumptions.abort(otherwise);
    }
  }

  private void assertAProgramOnTheLastReleasesClientAndJava17Works(TestCluster cluster) {
    if (RELEASED.isEmpty() || JAVA_17.isEmpty()) {
      System.out.println("SKIPPED: the client on Java 17; see .ci/last-release, flotilla.java17");
      return;
    }
    cluster.createTopic("letters", 1);
    run(cluster, 0, "", "publish", "letters", "--key", "new", "--value", "alpha");
    Path program = NodeProcess.home().resolve("cluster-tests/src/test/java17/OldClient.java");

    assertThat(runOnRelease(JAVA_17, List.of(program.toString(), cluster.servers())).lines())
        .containsSubsequence("Java 17", "0 new=alpha", "1 old=beta", "2 old=gamma");

    assertThat(ReplicaDump.read(cluster.wire(1), "letters", 0))
        .map(one -> one.getEvent().getValue().toStringUtf8())
        .containsExactly("alpha", "beta", "gamma");
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      assertThat(client.admin().committedOffsets("post", "letters").get(0).offset()).isEqualTo(3);
    }
  }

  @Test
  void theLastReleaseIsUpgradedInTurnAndKeepsItsEventsCommitsAndClients() throws Exception {
    assumeSet(RELEASED, "the upgrade from the last release; see .ci/last-release");
    String url = folder.resolve("backup").toString();
    List<String> released = released();
    String readNext = "subscribe letters --group post --from earliest --max 1";
    try (TestCluster cluster =
        TestCluster.of(3).withKafka().withJava(List.of("@" + install(released))).start()) {
      cluster.createTopic("orders", 3);
      cluster.createTopic("letters", 1);
      awaitReleasedNodes(cluster, 3);
      run(cluster, 0, "", "backup", "start", url);
      run(cluster, 0, "", "publish", "letters", "--value", "alpha");
      var first = CompletableFuture.supplyAsync(() -> runReleased(cluster, readNext));
      run(cluster, 0, "alpha", readNext.replace("post", "archive").split(" ", -1));
      assertThat(first.get()).contains("alpha");

      long seed = Seeds.next("UpgradeTest");
      try (Workload workload = Workload.startLight(cluster.servers(), "orders", seed)) {
        workload.awaitAcknowledged(SOME, SOON);
        restart(cluster, workload, 1, build(NEWER));
        workload.awaitAcknowledged(SOME, SOON);
        // The way back, from a folder in which this build has written every file.
        cluster.node(1).terminate(STOP_MAX);
        cluster.wipe(1);
        cluster.start(1);
        workload.easeDuring(() -> cluster.awaitSettled(1));
        cluster.awaitWhole();
        assertThat(cluster.node(1).data().resolve("identity.json")).content().contains("format");
        workload.awaitAcknowledged(SOME, SOON);
        restart(cluster, workload, 1, released);
        awaitReleasedNodes(cluster, 3);
        assertThat(cluster.node(1).data().resolve("damaged")).doesNotExist();
        workload.awaitAcknowledged(SOME, SOON);
        for (int node : List.of(3, 2, 1)) {
          restart(cluster, workload, node, build(NEWER));
          awaitReleasedNodes(cluster, node - 1);
          workload.awaitAcknowledged(SOME, SOON);
        }
        Await.until(
            "all nodes have reported their feature level",
            SOON,
            () -> features(cluster).supported() == FeatureLevel.newest());
        run(cluster, 0, "", "cluster", "upgrade");
        workload.awaitAcknowledged(SOME, SOON);
        History orders = Verdict.sound(cluster, workload);
        assertThat(orders.writes()).filteredOn(write -> write.outcome() != Outcome.OK).isEmpty();

        String beta = "beta".repeat(1_000); // The leader compresses it.
        String publish = "publish letters --compression none --value " + beta;
        var second =
            CompletableFuture.supplyAsync(() -> runReleased(cluster, publish))
                .thenApply(_ -> runReleased(cluster, readNext));
        assertReleasedClientGetsOnlyCommittedEvents(cluster);
        assertThat(second.get()).contains("beta").doesNotContain("alpha");
        assertThat(writeAndReadWithKafka(cluster, "gamma")).containsExactly("alpha", beta, "gamma");
        run(cluster, 0, "all equal", "verify", "orders");
        run(cluster, 0, "all equal", "verify", "letters");
        backUpAndRestore(cluster, url, orders);
      }
    }
  }

  @Test
  void besideNodesThatServeALowerLevelANodeWaitsAndNamesTheStep() throws Exception {
    assumeSet(RELEASED, "the upgrade from a lower level; see .ci/last-release");
    Assumptions.assumeTrue(RELEASED.endsWith("0.2.0"), "later releases serve no lower level");
    List<String> first = new ArrayList<>(released());
    first.addAll(Saboteur.options(OLDER - 1));
    try (TestCluster cluster = TestCluster.of(3).withJava(List.of("@" + install(first))).start()) {
      cluster.createTopic("letters", 1);
      run(cluster, 0, "", "publish", "letters", "--value", "alpha");
      cluster.killAll();
      install(released()); // Once, since a node that starts must not read it half written.
      cluster.ids().forEach(cluster::start);
      cluster.ids().forEach(cluster::awaitSettled);
      cluster.awaitWhole();
      Await.until("all know the level", SOON, () -> features(cluster).supported() == OLDER);
      cluster.node(1).terminate(STOP_MAX);
      start(cluster, 1, build(NEWER));
      Await.until(
          "the node names the step",
          SOON,
          () -> Files.readString(cluster.node(1).log()).contains("cluster upgrade first"));
      run(cluster, 0, "", "publish", "letters", "--value", "beta");
      assertThat(features(cluster).current()).isEqualTo(OLDER - 1);

      run(cluster, 0, "can be used now", "cluster", "upgrade");
      cluster.awaitWhole();
      run(cluster, 0, "all equal", "verify", "letters");
      assertThat(ReplicaDump.read(cluster.wire(1), "letters", 0))
          .map(one -> one.getEvent().getValue().toStringUtf8())
          .containsExactly("alpha", "beta");
    }
  }

  /** The test with the last release shows that a downgrade works until then. */
  @Test
  void newFeaturesWaitForAllNodesAndOnceEnabledPreventADowngrade() throws Exception {
    List<String> options = List.of("@" + install(build(OLDER)));
    try (TestCluster cluster = TestCluster.of(3).withHttp().withJava(options).start()) {
      cluster.createTopic("orders", 3);
      long seed = Seeds.next("UpgradeTest");
      try (Workload workload = Workload.startLight(cluster.servers(), "orders", seed)) {
        workload.awaitAcknowledged(SOME, SOON);
        restart(cluster, workload, 1, build(NEWER));
        workload.easeDuring(() -> awaitMetrics(cluster, OLDER, OLDER));
        run(cluster, 1, "node 2 runs", "cluster", "upgrade");
        workload.awaitAcknowledged(SOME, SOON);
        for (int node : List.of(3, 2)) {
          restart(cluster, workload, node, build(NEWER));
          workload.awaitAcknowledged(SOME, SOON);
        }
        Await.until(
            "all nodes have told that they know more",
            SOON,
            () -> features(cluster).supported() == NEWER);
        workload.easeDuring(() -> awaitMetrics(cluster, OLDER, NEWER));
        String[] change = {"cluster", "settings", "--set", "topics.retention-time=30d"};
        run(cluster, 1, "FEATURE_LEVEL", change);
        run(cluster, 3, "Nothing changed.", "cluster", "upgrade", "--dry-run");
        run(cluster, 0, "can be used now", "cluster", "upgrade");
        awaitMetrics(cluster, NEWER, NEWER);
        run(cluster, 0, "", change);

        cluster.node(1).terminate(STOP_MAX);
        start(cluster, 1, build(OLDER));
        workload.easeDuring(() -> assertThat(cluster.node(1).awaitEnd(SOON)).isEqualTo(1));
        assertThat(cluster.node(1).log())
            .content()
            .contains("start this node with a newer version");
        start(cluster, 1, build(NEWER));
        Restarts.awaitReady(cluster, 1, workload);
        workload.awaitAcknowledged(SOME, SOON);
        assertThat(Verdict.sound(cluster, workload).writes())
            .filteredOn(write -> write.outcome() != Outcome.OK)
            .isEmpty();
      }
      assertAProgramOnTheLastReleasesClientAndJava17Works(cluster);
    }
  }
}
