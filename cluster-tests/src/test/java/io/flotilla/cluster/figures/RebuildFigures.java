package io.flotilla.cluster.figures;

import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.LoadGenerator.Plan;
import io.flotilla.cli.bench.Percentiles;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Measures the speed of a replica's rebuild, and the latency of a single synchronous publish with
 * and without a rebuild. Arguments: megabytes to rebuild (300), then raft.rebuild-bytes-per-second
 * (0 = no limit).
 */
public final class RebuildFigures {

  private static final Duration SHORT = Duration.ofSeconds(5);
  private static final Duration LONG = Duration.ofHours(1);
  private static final String COMPLETE = "rebuild is complete";

  private RebuildFigures() {}

  public static void main(String[] args) throws Exception {
    int megabytes = args.length > 0 ? Integer.parseInt(args[0]) : 300;
    String bound = args.length > 1 ? args[1] : "0";
    TestCluster cluster =
        TestCluster.of(3)
            .with("raft.log-keep-bytes: 16MiB\nraft.checkpoint-bytes: 16MiB")
            .with("raft.log-keep-bytes-max: 0")
            .with("raft.rebuild-bytes-per-second: " + bound);
    try (cluster) {
      cluster.start();
      cluster.createTopic("lone", 1);
      cluster.createTopic("away", 1);
      int leader = cluster.awaitLeader("away", 0);
      int away = cluster.ids().filter(node -> node != leader).findFirst().orElseThrow();
      publish(cluster, 1);
      cluster.awaitCaughtUp();
      cluster.kill(away);
      publish(cluster, megabytes);
      lone(cluster, "before", SHORT, () -> false);
      cluster.start(away);
      Path log = cluster.node(away).log();
      lone(cluster, "during", LONG, () -> !lines(log, COMPLETE).isEmpty());
      lines(log, COMPLETE).forEach(System.out::println);
      cluster.awaitCaughtUp();
      lone(cluster, "after", SHORT, () -> false);
    }
  }

  private static void publish(TestCluster cluster, int megabytes) {
    Random random = new Random(1);
    Plan plan = new Plan("away", 1, 500, 0);
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        LoadGenerator load = new LoadGenerator(client::producer, plan, (n, due) -> event(random))) {
      load.start();
      Await.until("it is published", LONG, () -> load.bytes() >= megabytes * 1_000_000L);
    }
  }

  private static Event event(Random random) {
    byte[] value = new byte[10_000];
    random.nextBytes(value);
    return Event.of(value);
  }

  /** Publishes one event after the other for a while, or until something is done. */
  private static void lone(
      TestCluster cluster, String when, Duration atMost, Callable<Boolean> done) {
    Event event = Event.of("x".repeat(1_000));
    Plan plan = new Plan("lone", 1, 1, 0);
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        LoadGenerator load = new LoadGenerator(client::producer, plan, (n, due) -> event)) {
      load.start();
      Await.until("one is published", LONG, () -> load.acknowledged() > 0);
      load.times(); // Discard this sample: it includes connecting.
      Await.holds(atMost, done);
      Histogram micros = load.times();
      System.out.printf(
          "lone publish %-6s  %d publishes, %s%n",
          when, micros.getTotalCount(), Percentiles.of(micros).text());
    }
  }

  private static List<String> lines(Path log, String what) {
    try (Stream<String> lines = Files.lines(log)) {
      return lines.filter(line -> line.contains(what)).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
