package io.flotilla.cluster.figures;

import io.flotilla.certs.ClusterFile;
import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.LoadGenerator.Plan;
import io.flotilla.cli.bench.Measurement;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.cli.bench.Percentiles;
import io.flotilla.cli.bench.Spread;
import io.flotilla.cli.bench.Throughput;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.settings.Logins;
import io.flotilla.client.AccessRule;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ProducerOptions;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.DeleteTopicRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * What security costs. An open and a secured cluster take turns under the same load, so that a
 * drift of the machine hits both. The one that waits is paused by SIGSTOP. The secured one is
 * called by a user with a token and a rule. Confined to the caller's thread.
 */
final class SecureFigures {
  private static final int PAIRS = Integer.getInteger("figures.rounds", 6);
  private static final int WARM_UP_PAIRS = (PAIRS + 2) / 3;

  /** Throughput is measured for so long; a turn takes a little more than twice as long. */
  private static final Duration WINDOW = Duration.ofSeconds(Long.getLong("figures.seconds", 10));

  /** Leaves out throughput, so that all time warms the code of a lone publish. */
  private static final boolean LONE_ONLY = Boolean.getBoolean("figures.lone-only");

  private static final int EVENT_BYTES = 1_000;

  /** What one turn of a cluster measured. */
  private record Turn(double mbPerSecond, double loneMs) {}

  private record Pair(Turn open, Turn secured) {}

  private SecureFigures() {}

  static void run(int nodes) throws IOException {
    Path file = Files.createTempDirectory("flotilla-figures-").resolve(ClusterFile.NAME);
    ClusterFile.create(Instant.now()).write(file);
    try (TestCluster open = TestCluster.of(nodes);
        TestCluster secured = TestCluster.of(nodes).with("security.cluster-file: " + file)) {
      pause(open.start());
      FlotillaClient.Builder anybody = FlotillaClient.builder(open.servers()).useSavedLogin(false);
      FlotillaClient.Builder user = user(secured.start(), file);
      pause(secured);
      List<Pair> pairs = new ArrayList<>();
      for (int n = 1 - WARM_UP_PAIRS; n <= PAIRS; n++) {
        Pair pair = new Pair(turn(open, anybody, n), turn(secured, user, n));
        say(nodes, n < 1 ? "warm-up" : "pair " + n, List.of(pair));
        if (n >= 1) {
          pairs.add(pair);
        }
      }
      say(nodes, "medians", pairs);
    } finally {
      Files.delete(file);
      Files.delete(file.getParent());
    }
  }

  private static FlotillaClient.Builder user(TestCluster cluster, Path file) {
    AccessRule write =
        new AccessRule(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, "figure-*", false);
    try (FlotillaClient admin = Logins.administrator(file).client(cluster.servers()).build()) {
      String token = admin.access().createUser("figures", List.of(), List.of(write));
      return FlotillaClient.builder(cluster.servers()).trust(file).token(() -> token);
    }
  }

  private static void pause(TestCluster cluster) {
    cluster.ids().forEach(cluster::pause);
  }

  private static Turn turn(TestCluster cluster, FlotillaClient.Builder caller, int number) {
    cluster.ids().forEach(cluster::resume);
    cluster.awaitReady();
    double mbPerSecond = LONE_ONLY ? Double.NaN : throughput(cluster, caller, number);
    cluster.createTopic("figure-lone", 1);
    Plan one = new Plan("figure-lone", 1, 1, 0);
    Measurement.Result lone = measure(caller, one, ProducerOptions.defaults(), WINDOW.dividedBy(2));
    pause(cluster);
    return new Turn(mbPerSecond, Percentiles.of(lone.times()).p50Ms());
  }

  private static double throughput(TestCluster cluster, FlotillaClient.Builder caller, int number) {
    String topic = "figure-" + (number + WARM_UP_PAIRS);
    cluster.createTopic(topic, 6);
    ProducerOptions batching = ProducerOptions.builder().linger(Duration.ofMillis(2)).build();
    Measurement.Result many = measure(caller, new Plan(topic, 1, 20_000, 0), batching, WINDOW);
    // Or the disk would fill up, and later turns would meet more data than earlier ones.
    cluster.anyWire().admin().deleteTopic(DeleteTopicRequest.newBuilder().setTopic(topic).build());
    return Throughput.of(many.windows()).mbPerSecond();
  }

  private static Measurement.Result measure(
      FlotillaClient.Builder caller, Plan plan, ProducerOptions options, Duration time) {
    Payloads payloads = Payloads.random(EVENT_BYTES, 0);
    try (FlotillaClient client = caller.build();
        LoadGenerator load =
            new LoadGenerator(
                () -> client.producer(options), plan, (n, due) -> payloads.event(n))) {
      Measurement measurement = new Measurement(load.start(), Terminal.system(), null);
      measurement.warmUp(WINDOW.dividedBy(4));
      Measurement.Result result = measurement.measure(time);
      if (load.failed() > 0) {
        System.out.printf("%d events failed, first with %s%n", load.failed(), load.firstFailure());
      }
      return result;
    }
  }

  /** Ratio and difference are the medians of those within each pair. */
  private static void say(int nodes, String what, List<Pair> pairs) {
    System.out.printf(
        "%d nodes  %-8s  1,000-byte events: open %.1f, secured %.1f MB/s, ratio %.2f;"
            + "  lone publish p50: open %.2f, secured %.2f ms, difference %+.2f ms%n",
        nodes,
        what,
        median(pairs, pair -> pair.open.mbPerSecond),
        median(pairs, pair -> pair.secured.mbPerSecond),
        median(pairs, pair -> pair.secured.mbPerSecond / pair.open.mbPerSecond),
        median(pairs, pair -> pair.open.loneMs),
        median(pairs, pair -> pair.secured.loneMs),
        median(pairs, pair -> pair.secured.loneMs - pair.open.loneMs));
  }

  private static double median(List<Pair> pairs, ToDoubleFunction<Pair> of) {
    return Spread.of(pairs.stream().mapToDouble(of)).median();
  }
}
