package io.flotilla.cluster.figures;

import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.client.FlotillaClient;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Measures the memory of nodes while many partitions are written at full speed for minutes. Prints
 * each node's resident set size periodically, and the maximum at the end. The run ends if a node
 * exits.
 */
final class MemoryUnderLoad {

  private static final int PARTITIONS = Integer.getInteger("figures.partitions", 100);
  private static final Duration LASTS = Duration.ofSeconds(Integer.getInteger("figures.s", 300));
  private static final Duration LOOK_EVERY = Duration.ofSeconds(15);
  private static final int EVENT_BYTES = 1024;
  private static final int KEYS = 10_007;
  private static final int IN_FLIGHT_EVENTS = 20_000;

  private final TestCluster cluster;

  MemoryUnderLoad(TestCluster cluster) {
    this.cluster = cluster;
  }

  void run() throws InterruptedException {
    cluster.createTopic("memory", PARTITIONS);
    Payloads payloads = Payloads.random(EVENT_BYTES, KEYS);
    LoadGenerator.Plan plan = new LoadGenerator.Plan("memory", 1, IN_FLIGHT_EVENTS, 0);
    long until = System.nanoTime() + LASTS.toNanos();
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        LoadGenerator load =
            new LoadGenerator(client::producer, plan, (n, due) -> payloads.event(n))) {
      load.start();
      long[] largest = new long[cluster.size()];
      while (System.nanoTime() < until) {
        TimeUnit.NANOSECONDS.sleep(LOOK_EVERY.toNanos());
        long[] now = residentMiB();
        Arrays.setAll(largest, i -> Math.max(largest[i], now[i]));
        System.out.printf(
            "%d partitions  %,d events acknowledged, %d failed, MiB resident %s%n",
            PARTITIONS, load.acknowledged(), load.failed(), Arrays.toString(now));
      }
      System.out.printf(
          "%d partitions, %d s: largest resident sets, MiB: %s%n",
          PARTITIONS, LASTS.toSeconds(), Arrays.toString(largest));
      for (int node = 1; node <= cluster.size(); node++) {
        System.out.printf("live heap of node %d: %d MiB%n", node, liveHeapMiB(node));
      }
    }
  }

  private long[] residentMiB() {
    List<NodeProcess> nodes = cluster.ids().map(cluster::node).toList();
    return nodes.stream().mapToLong(node -> node.residentKib() >> 10).toArray();
  }

  private long liveHeapMiB(int node) {
    return cluster.node(node).liveHeapBytes() >> 20;
  }
}
