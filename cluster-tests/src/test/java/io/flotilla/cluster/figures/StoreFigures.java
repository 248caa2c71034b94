package io.flotilla.cluster.figures;

import io.flotilla.cli.bench.Cost;
import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.LoadGenerator.Plan;
import io.flotilla.cli.bench.Measurement;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.cli.bench.Percentiles;
import io.flotilla.cli.bench.Processes;
import io.flotilla.cli.bench.Spread;
import io.flotilla.cli.output.Terminal;
import io.flotilla.client.Compression;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ProducerOptions;
import io.flotilla.cluster.harness.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.rocksdb.RocksDBException;

/**
 * Compares nodes with a {@link SimulatedStore} of terabytes with empty ones. Both clusters get
 * random bytes, in turn, so that noise affects both. Figures are medians of the rounds.
 */
final class StoreFigures {
  private static final long TERABYTES = Long.getLong("figures.store-tb", 1);
  private static final int ROUNDS = Integer.getInteger("figures.rounds", 5);
  private static final Duration TURN = Duration.ofSeconds(Long.getLong("figures.seconds", 8));
  private static final String TOPIC = "large";
  private static final int PARTITIONS = 6;
  private static final int EVENT_BYTES = 1_000;

  /** 10 MB/s. */
  private static final int STEADY_RATE = 10_000;

  private final TestCluster cluster;
  private final Map<String, List<Double>> figures = new LinkedHashMap<>();

  private StoreFigures(TestCluster cluster) {
    this.cluster = cluster;
  }

  static void run(int nodes) throws IOException, RocksDBException {
    try (TestCluster one = TestCluster.of(nodes).start();
        TestCluster other = TestCluster.of(nodes).start()) {
      StoreFigures empty = new StoreFigures(one);
      StoreFigures large = new StoreFigures(other);
      large.restart(new SimulatedStore(TERABYTES * 1_000_000_000_000L));
      empty.restart(new SimulatedStore(0));
      for (StoreFigures each : List.of(empty, large)) {
        each.publish(0, TURN.multipliedBy(2)); // Warms up.
      }
      for (int round = 0; round < ROUNDS; round++) {
        empty.measure();
        large.measure();
      }
      System.out.printf(
          "%-28s %10s %10s %6s%n", nodes + " nodes", "empty", TERABYTES + " TB", "ratio");
      for (String name : empty.figures.keySet()) {
        double before = empty.median(name);
        double after = large.median(name);
        System.out.printf("%-28s %10.1f %10.1f %6.2f%n", name, before, after, after / before);
      }
    }
  }

  private void restart(SimulatedStore simulated) throws IOException, RocksDBException {
    int topicId = (int) cluster.createTopic(TOPIC, PARTITIONS).getTopicId();
    cluster.ids().forEach(cluster::terminate);
    for (int node : cluster.ids().toList()) {
      Path store = cluster.node(node).data().resolve("store");
      if (simulated.bytes() > 0) {
        simulated.writeTo(store, topicId, PARTITIONS);
        try (Stream<Path> files = Files.list(store)) {
          System.out.printf(
              "node %d: %,d batches in %,d files%n", node, simulated.batches(), files.count());
        }
      }
    }
    long began = System.nanoTime();
    cluster.ids().forEach(cluster::start);
    cluster.awaitReady();
    cluster.awaitLeader(TOPIC, 0);
    add("ready after, s", (double) (System.nanoTime() - began) / 1e9);
    add("resident then, MiB", (double) cluster.node(1).residentKib() / 1024);
  }

  private void measure() {
    Measurement.Result full = publish(0, TURN);
    Cost cost = Objects.requireNonNull(full.nodes());
    // The mean, because the median of the windows would hide the time of compactions.
    add(
        "publish, MB/s",
        full.windows().stream().mapToDouble(each -> (double) each.bytes() / 1e6).sum()
            / (double) TURN.toSeconds());
    add("nodes' CPU, s/GB", cost.cpuSecondsPerGb());
    add("resident under load, MiB", (double) cost.residentMib());
    add("p99 at 10 MB/s, ms", Percentiles.of(publish(STEADY_RATE, TURN).times()).p99Ms());
  }

  private Measurement.Result publish(int rate, Duration time) {
    Payloads payloads = Payloads.incompressible(EVENT_BYTES, 0);
    ProducerOptions options =
        ProducerOptions.builder()
            .compression(Compression.NONE)
            .linger(Duration.ofMillis(5))
            .build();
    Processes nodes = Processes.of(cluster.ids().map(n -> cluster.node(n).pid()).toList());
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        LoadGenerator load =
            new LoadGenerator(
                () -> client.producer(options),
                new Plan(TOPIC, 1, 20_000, rate),
                (n, due) -> payloads.event(n))) {
      Measurement measurement = new Measurement(load.start(), Terminal.system(), nodes);
      measurement.warmUp(Duration.ofSeconds(1));
      Measurement.Result result = measurement.measure(time);
      if (load.failed() > 0) {
        throw new IllegalStateException("events have failed", load.firstFailure());
      }
      return result;
    }
  }

  private void add(String name, double value) {
    figures.computeIfAbsent(name, first -> new ArrayList<>()).add(value);
  }

  private double median(String name) {
    return Spread.of(figures.getOrDefault(name, List.of()).stream().mapToDouble(each -> each))
        .median();
  }
}
