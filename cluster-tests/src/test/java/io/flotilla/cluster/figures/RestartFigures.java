package io.flotilla.cluster.figures;

import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.LoadGenerator.Plan;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.cli.bench.Spread;
import io.flotilla.client.FlotillaClient;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Measures how long a partition pauses during a rolling restart, at half the throughput measured
 * just before. Each partition has its own topic and producer. Confined to the caller's thread.
 */
final class RestartFigures {
  private static final int ROUNDS = Integer.getInteger("figures.rounds", 2);
  private static final int FULL_LOAD_SECONDS = 15;
  private static final Duration STOP_MAX = Duration.ofSeconds(45);

  private final TestCluster cluster;
  private final List<String> topics;
  private final Payloads payloads = Payloads.random(1_000, 0);

  RestartFigures(TestCluster cluster) {
    this.cluster = cluster;
    this.topics = cluster.ids().map(node -> "restart-" + node).toList();
  }

  void run() throws InterruptedException {
    topics.forEach(topic -> cluster.createTopic(topic, 1));
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      long rate = fullRate(client) / 2;
      List<LoadGenerator> loads = publish(client, rate / topics.size());
      TimeUnit.SECONDS.sleep(2);
      var unused = longestPause(loads, "nothing happens");
      List<Double> pauses = new ArrayList<>();
      for (int round = 0; round < ROUNDS; round++) {
        cluster.ids().forEach(node -> pauses.add(restart(node, loads)));
      }
      loads.forEach(LoadGenerator::close);
      Spread spread = Spread.of(pauses.stream().mapToDouble(Double::doubleValue));
      System.out.printf(
          "restart in turn at %,d events/s: longest pause median %.2f s, worst %.2f s; %d failed%n",
          rate,
          spread.median(),
          spread.most(),
          loads.stream().mapToLong(LoadGenerator::failed).sum());
    }
  }

  /** Events per second over all topics. */
  private long fullRate(FlotillaClient client) throws InterruptedException {
    List<LoadGenerator> loads = publish(client, 0);
    TimeUnit.SECONDS.sleep(FULL_LOAD_SECONDS);
    long events = loads.stream().mapToLong(LoadGenerator::acknowledged).sum();
    loads.forEach(LoadGenerator::close);
    return events / FULL_LOAD_SECONDS;
  }

  private List<LoadGenerator> publish(FlotillaClient client, long ratePerSecond) {
    return topics.stream()
        .map(topic -> new Plan(topic, 1, 5_000, ratePerSecond))
        .map(plan -> new LoadGenerator(client::producer, plan, (n, due) -> payloads.event(n)))
        .map(LoadGenerator::start)
        .toList();
  }

  private double restart(int node, List<LoadGenerator> loads) {
    cluster.node(node).terminate(STOP_MAX);
    double stop = longestPause(loads, "node " + node + " stops");
    cluster.start(node);
    cluster.awaitReady();
    return Math.max(stop, longestPause(loads, "node " + node + " starts"));
  }

  /** In seconds, since the last call. */
  private static double longestPause(List<LoadGenerator> loads, String when) {
    double seconds = loads.stream().mapToLong(LoadGenerator::longestGapNanos).max().orElse(0) / 1e9;
    System.out.printf("%tT  %-16s  %.2f s%n", LocalTime.now(ZoneOffset.UTC), when, seconds);
    return seconds;
  }
}
