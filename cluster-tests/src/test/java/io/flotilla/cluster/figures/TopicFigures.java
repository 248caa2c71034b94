package io.flotilla.cluster.figures;

import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.LoadGenerator.Plan;
import io.flotilla.cli.bench.Measurement;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.cli.bench.Percentiles;
import io.flotilla.cli.bench.Processes;
import io.flotilla.cli.bench.Spread;
import io.flotilla.cli.output.Terminal;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Leader;
import io.flotilla.client.NewTopic;
import io.flotilla.client.PartitionDescription;
import io.flotilla.client.Producer;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Measures the cost of thousands of topics, and how topics in one Raft group affect each other. */
final class TopicFigures {

  private static final int TOPICS = Integer.getInteger("figures.topics", 2_000);
  private static final int KILLS = Integer.getInteger("figures.kills", 6);
  private static final int DELETIONS = 2;
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int SETTLE_SECONDS = 60; // For JIT compilation and log purging.
  private static final int REST_SECONDS = 20;

  private final TestCluster cluster;

  TopicFigures(TestCluster cluster) {
    this.cluster = cluster;
  }

  private static List<String> names(String prefix) {
    return IntStream.range(0, TOPICS).mapToObj(i -> prefix + "-" + i).toList();
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation needs an extra library.
  private static void say(String what, String format, Object... values) {
    System.out.printf("%,d topics  %-32s  %s%n", TOPICS, what, String.format(format, values));
  }

  private static void time(String what, Runnable task) {
    long begun = System.nanoTime();
    task.run();
    say(what, "%.1f s", (System.nanoTime() - begun) / 1e9);
  }

  private FlotillaClient client() {
    return FlotillaClient.builder(cluster.servers()).requestTimeout(PATIENCE).build();
  }

  /** Measures creation in one call and one by one, writing, idling, and a restart of all nodes. */
  void manyTopics() throws InterruptedException {
    try (FlotillaClient client = client()) {
      client.admin().createTopic(NewTopic.of("first", 1));
      List<String> together = names("together");
      List<NewTopic> wanted = together.stream().map(name -> NewTopic.of(name, 1)).toList();
      time("created in one call", () -> client.admin().createTopics(wanted));
      time("an event to each", () -> publishToEach(client, together));
      time("an event to each again", () -> publishToEach(client, together));
      atRest();
      time("deleted in one call", () -> client.admin().deleteTopics(together));
      List<String> inTurn = names("turn");
      time(
          "created one after the other",
          () -> inTurn.forEach(name -> client.admin().createTopic(NewTopic.of(name, 1))));
      atRest();
      cluster.killAll();
      time("all nodes restarted", this::restart);
      time("an event to each", () -> publishToEach(client, inTurn));
      time(
          "deleted one after the other",
          () -> inTurn.forEach(name -> client.admin().deleteTopic(name)));
    }
  }

  /** Creates all topics; returns them by Raft group. */
  private static Collection<List<String>> createByGroup(FlotillaClient client, List<String> names) {
    client.admin().createTopics(names.stream().map(name -> NewTopic.of(name, 1)).toList());
    return names.stream().collect(Collectors.groupingBy(name -> group(client, name))).values();
  }

  /** Kills nodes in turn. Probes one topic per Raft group, because probing all takes seconds. */
  void kills() {
    if (cluster.size() == 1) {
      return;
    }
    try (FlotillaClient client = client();
        Producer producer = client.producer()) {
      List<String> names = names("kill");
      List<String> probes =
          createByGroup(client, names).stream().map(all -> all.get(all.size() - 1)).toList();
      List<Double> seconds = new ArrayList<>();
      for (int kill = 0; kill < KILLS; kill++) {
        seconds.add(kill(1 + kill % cluster.size(), client, producer, probes));
      }
      Spread spread = Spread.of(seconds.stream().mapToDouble(Double::doubleValue));
      say(
          "a node killed: all writable",
          "median %.2f s, worst %.2f s",
          spread.median(),
          spread.most());
      client.admin().deleteTopics(names);
    }
  }

  private double kill(int victim, FlotillaClient client, Producer producer, List<String> probes) {
    Await.until(
        "each node leads its share",
        PATIENCE,
        () -> probes.stream().allMatch(topic -> isLedAsPreferred(client, topic)));
    publishToEach(producer, probes); // The producer learns who leads.
    time(probes.size() + " groups, nobody killed", () -> publishToEach(producer, probes));
    long begun = System.nanoTime();
    cluster.kill(victim);
    publishToEach(producer, probes);
    double seconds = (System.nanoTime() - begun) / 1e9;
    say("node " + victim + " killed", "%.2f s", seconds);
    cluster.start(victim);
    cluster.awaitReady();
    return seconds;
  }

  private static boolean isLedAsPreferred(FlotillaClient client, String topic) {
    PartitionDescription partition = client.admin().describeTopic(topic).partitions().get(0);
    Leader leader = partition.leader();
    return leader != null && leader.nodeId() == partition.replicas().get(0);
  }

  /** Some topics of one Raft group get data, and all but one of them are deleted. */
  void deletions() {
    try (FlotillaClient client = client()) {
      List<String> names = names("delete");
      List<String> sharing =
          Collections.max(createByGroup(client, names), Comparator.comparingInt(List::size));
      new DiskFigures(cluster).delete(client, sharing.subList(0, DELETIONS + 1));
    }
  }

  private void restart() {
    cluster.ids().forEach(cluster::start);
    cluster.awaitReady();
  }

  private static void publishToEach(FlotillaClient client, List<String> topics) {
    try (Producer producer = client.producer()) {
      publishToEach(producer, topics);
    }
  }

  private static void publishToEach(Producer producer, List<String> topics) {
    CompletableFuture.allOf(
            topics.stream()
                .map(topic -> producer.publish(topic, Event.of("tick")))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  private Processes processes() {
    return Processes.of(cluster.ids().map(n -> cluster.node(n).pid()).toList());
  }

  private void atRest() throws InterruptedException {
    TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
    Processes.Meter meter = processes().meter();
    TimeUnit.SECONDS.sleep(REST_SECONDS);
    say("at rest, a node", "%s", ClusterFigures.ofEach(meter.cost(0), cluster.size()));
  }

  /** Publishes single events to a topic, first alone, then while another is under full load. */
  void neighbour() {
    // Neighbours are different programs. With one client, they would also share a connection.
    try (FlotillaClient client = client();
        FlotillaClient busy = client()) {
      client.admin().createTopic(NewTopic.of("busy", 1));
      long group = group(client, "busy");
      int other = 0;
      String quiet = "";
      String apart = "";
      while (quiet.isEmpty() || apart.isEmpty()) {
        String name = "quiet-" + other++;
        client.admin().createTopic(NewTopic.of(name, 1));
        if (group(client, name) == group) {
          quiet = name;
        } else {
          apart = name;
        }
      }
      lone(client, quiet, "quiet topic, nobody beside it");
      Payloads payloads = Payloads.random(1024, 0);
      try (LoadGenerator load =
          new LoadGenerator(
              busy::producer, new Plan("busy", 1, 20_000, 0), (n, due) -> payloads.event(n))) {
        load.start();
        for (int round = 0; round < Integer.getInteger("figures.rounds", 3); round++) {
          long bytes = load.bytes();
          long begun = System.nanoTime();
          lone(client, quiet, "in the group of a busy one");
          System.out.printf(
              "  the busy one: %.0f MB/s%n",
              (load.bytes() - bytes) * 1e3 / (System.nanoTime() - begun));
          lone(client, apart, "in another group");
        }
      }
    }
  }

  private static long group(FlotillaClient client, String topic) {
    return client.admin().describeTopic(topic).partitions().get(0).raftGroup();
  }

  private static void lone(FlotillaClient client, String topic, String what) {
    Payloads payloads = Payloads.random(100, 0);
    try (LoadGenerator load =
        new LoadGenerator(
            client::producer, new Plan(topic, 1, 1, 0), (n, due) -> payloads.event(n))) {
      Measurement measurement = new Measurement(load.start(), Terminal.system(), null);
      measurement.warmUp(Duration.ofSeconds(5));
      System.out.printf(
          "lone publish, %-32s  %s%n",
          what, Percentiles.of(measurement.measure(Duration.ofSeconds(15)).times()).text());
    }
  }
}
