package io.flotilla.cluster.figures;

import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.LoadGenerator.Plan;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.cli.bench.Percentiles;
import io.flotilla.cli.bench.Spread;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ReplicaDescription.Role;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Membership;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.HdrHistogram.Histogram;

/**
 * Measures how long a partition pauses while nodes restart, join or leave, at half the throughput
 * measured just before. Each partition has its own topic and producer. Confined to the caller's
 * thread.
 */
final class PauseFigures {
  private static final int ROUNDS = Integer.getInteger("figures.rounds", 2);
  private static final int FULL_LOAD_SECONDS = 15;
  private static final Duration STOP_MAX = Duration.ofSeconds(45);
  private static final Duration MOVES_MAX = Duration.ofMinutes(3);

  private final TestCluster cluster;
  private final List<String> topics;
  private final Payloads payloads = Payloads.random(1_000, 0);

  PauseFigures(TestCluster cluster) {
    this.cluster = cluster;
    this.topics = cluster.ids().map(node -> "pause-" + node).toList();
  }

  /** Restarts one node at a time. */
  void rollingRestart() throws InterruptedException {
    atHalfLoad(
        "rolling restart",
        (admin, loads) -> {
          List<Double> pauses = new ArrayList<>();
          for (int round = 0; round < ROUNDS; round++) {
            cluster.ids().forEach(node -> pauses.add(restart(node, loads)));
          }
          pauses.add(leadersReturn(admin, loads));
          return pauses;
        });
  }

  /** Adds two nodes, and then drains and removes two of the original ones. */
  void growAndShrink() throws InterruptedException {
    atHalfLoad(
        "grow and shrink",
        (admin, loads) -> {
          Membership membership = new Membership(cluster, admin);
          return List.of(
              join(membership, loads), join(membership, loads), leave(membership, loads));
        });
  }

  /** Runs steps that return their longest pauses, in seconds. */
  private void atHalfLoad(String what, BiFunction<Admin, List<LoadGenerator>, List<Double>> steps)
      throws InterruptedException {
    topics.forEach(topic -> cluster.createTopic(topic, 1));
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      long rate = fullRate(client) / 2;
      List<LoadGenerator> loads = publish(client, rate / topics.size());
      TimeUnit.SECONDS.sleep(2);
      var unused = longestPause(loads, "nothing happens");
      List<Double> pauses = steps.apply(client.admin(), loads);
      loads.forEach(LoadGenerator::close);
      Spread spread = Spread.of(pauses.stream().mapToDouble(Double::doubleValue));
      Histogram micros = new Histogram(3);
      loads.forEach(load -> micros.add(load.times()));
      System.out.printf(
          "%s at %,d events/s: longest pause median %.2f s, worst %.2f s; %d failed; %s%n",
          what,
          rate,
          spread.median(),
          spread.most(),
          loads.stream().mapToLong(LoadGenerator::failed).sum(),
          Percentiles.of(micros).text());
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

  private double leadersReturn(Admin admin, List<LoadGenerator> loads) {
    Await.until(
        "each node leads a partition again",
        MOVES_MAX,
        () ->
            admin.describeCluster(true).replicas().stream()
                    .filter(one -> one.role() == Role.LEADER && topics.contains(one.topic()))
                    .map(one -> one.nodeId())
                    .distinct()
                    .count()
                == topics.size());
    for (LoadGenerator load : loads) {
      long before = load.acknowledged();
      Await.until("publishing continues", STOP_MAX, () -> load.acknowledged() > before);
    }
    return longestPause(loads, "leaders return");
  }

  private double join(Membership membership, List<LoadGenerator> loads) {
    long begun = System.nanoTime();
    int node = membership.join();
    membership.awaitReplica(node, topics);
    System.out.printf(
        "node %d has its first replica after %.1f s%n", node, (System.nanoTime() - begun) / 1e9);
    return longestPause(loads, "node " + node + " joins");
  }

  private static double leave(Membership membership, List<LoadGenerator> loads) {
    List<Integer> leaving = List.of(1, 2);
    membership.drain(leaving, MOVES_MAX);
    leaving.forEach(membership::remove);
    return longestPause(loads, "two nodes leave");
  }

  /** In seconds, since the last call. */
  private static double longestPause(List<LoadGenerator> loads, String when) {
    double seconds = loads.stream().mapToLong(LoadGenerator::longestGapNanos).max().orElse(0) / 1e9;
    System.out.printf("%tT  %-16s  %.2f s%n", LocalTime.now(ZoneOffset.UTC), when, seconds);
    return seconds;
  }
}
