package io.flotilla.cluster.figures;

import io.flotilla.cli.bench.Cost;
import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.LoadGenerator.Plan;
import io.flotilla.cli.bench.Measurement;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.cli.bench.Percentiles;
import io.flotilla.cli.bench.Processes;
import io.flotilla.cli.bench.Spread;
import io.flotilla.cli.bench.Throughput;
import io.flotilla.cli.output.Terminal;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ProducerOptions;
import io.flotilla.cluster.group.TakeoverFigures;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Measures a cluster of real processes with the Java client and prints one line per figure. Figures
 * are medians over time windows of one run. Arguments: nodes (1 or 3), then the figures to measure.
 *
 * <ul>
 *   <li>By default, all of these: {@code rest} (memory), {@code throughput} of 1 KiB events, {@code
 *       lone} (one synchronous publish), {@code kill} (the pause when a leader is killed), {@code
 *       start} of a node.
 *   <li>Only when named: {@code memory} (many partitions under load), {@code groups} (very many
 *       members), {@code takeover} (a consumer is killed), {@code churn} (topics are created and
 *       deleted), {@code idle} (idle clients), {@code topics} (thousands of them), {@code
 *       neighbour} (a quiet topic beside a busy one), {@code topics-kill} and {@code topics-delete}
 *       (a node is killed or a topic is deleted, with thousands of topics), {@code restart} (a
 *       rolling restart under load), {@code replay} (a node returns after a minute).
 *   <li>The following figures must run alone. {@code grow} adds two nodes and removes two. {@code
 *       watch} measures the cost of metrics, console and traces. {@code drain} empties a node that
 *       holds gigabytes. {@code secure} measures the cost of TLS, tokens and rules. {@code store}
 *       compares a node that holds a terabyte with an empty one.
 *   <li>{@code backup} stands for all of {@link BackupFigures}. They run without other figures.
 *   <li>{@code work} stands for all of {@link WorkFigures}. They run without others, too.
 * </ul>
 */
public final class ClusterFigures {

  private static final List<String> ALL = List.of("rest", "throughput", "lone", "kill", "start");
  private static final int EVENT_BYTES = 1024;
  private static final Duration MEASURED = Duration.ofSeconds(40);
  private static final Duration WARM_UP = Duration.ofSeconds(25);
  private static final int KILLS = Integer.getInteger("figures.kills", 20);

  private final TestCluster cluster;
  private final int nodes;

  private ClusterFigures(TestCluster cluster, int nodes) {
    this.cluster = cluster;
    this.nodes = nodes;
  }

  public static void main(String[] args) throws Exception {
    int nodes = args.length == 0 ? 3 : Integer.parseInt(args[0]);
    if (List.of(args).contains("watch")) {
      WatchFigures.run(nodes);
      return;
    }
    if (List.of(args).contains("secure")) {
      SecureFigures.run(nodes);
      return;
    }
    if (List.of(args).contains("store")) {
      StoreFigures.run(nodes);
      return;
    }
    if (Stream.of(args).anyMatch(figure -> figure.startsWith("backup"))) {
      BackupFigures.run(nodes, List.of(args).subList(1, args.length));
      return;
    }
    if (Stream.of(args).anyMatch(figure -> figure.startsWith("work"))) {
      WorkFigures.run(nodes, List.of(args).subList(1, args.length));
      return;
    }
    String settings = List.of(args).contains("drain") ? DiskFigures.NO_BALANCING : "";
    TestCluster planned = TestCluster.of(nodes).with(settings);
    try (TestCluster cluster =
        (List.of(args).contains("replay") ? planned.withHttp() : planned).start()) {
      cluster.awaitReady();
      ClusterFigures figures = new ClusterFigures(cluster, nodes);
      try {
        figures.run(List.of(args).subList(Math.min(1, args.length), args.length));
      } catch (AssertionError e) {
        cluster.report("figures");
        throw e;
      }
    }
  }

  private void run(List<String> wanted) throws InterruptedException {
    for (String figure : wanted.isEmpty() ? ALL : wanted) {
      switch (figure) {
        case "rest" -> atRest();
        case "throughput" -> throughput();
        case "lone" -> loneSynchronousPublish();
        case "kill" -> pausesOnLeaderKill();
        case "start" -> restart();
        case "restart" -> new PauseFigures(cluster).rollingRestart();
        case "replay" -> new ReplayFigures(cluster).run();
        case "grow" -> new PauseFigures(cluster).growAndShrink();
        case "groups" -> new GroupFigures(cluster).run();
        case "takeover" -> TakeoverFigures.run(cluster);
        case "churn" -> new ChurnFigures(cluster).run();
        case "idle" -> new IdleFigures(cluster).run();
        case "topics" -> new TopicFigures(cluster).manyTopics();
        case "topics-kill" -> new TopicFigures(cluster).kills();
        case "topics-delete" -> new TopicFigures(cluster).deletions();
        case "drain" -> new DiskFigures(cluster).drain();
        case "neighbour" -> new TopicFigures(cluster).neighbour();
        case "memory" -> new MemoryUnderLoad(cluster).run();
        default -> throw new IllegalArgumentException(figure + " is no figure");
      }
    }
  }

  private Processes processes() {
    return Processes.of(cluster.ids().map(n -> cluster.node(n).pid()).toList());
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation needs an extra library.
  private void say(String what, String format, Object... values) {
    System.out.printf("%d nodes  %-28s  %s%n", nodes, what, String.format(format, values));
  }

  private void atRest() throws InterruptedException {
    cluster.createTopic("rest", 3);
    Processes.Meter meter = processes().meter();
    TimeUnit.SECONDS.sleep(10);
    Cost cost = meter.cost(0);
    say("at rest, a node", "%s", ofEach(cost, nodes));
  }

  /** The resource usage of each of these nodes when idle. */
  static String ofEach(Cost cost, int nodes) {
    return String.format(
        "%d MiB resident, %d threads, %.1f %% of a core",
        cost.residentMib(), cost.threads(), 100 * cost.cores() / nodes);
  }

  private void throughput() {
    cluster.createTopic("throughput", 6);
    ProducerOptions options = ProducerOptions.builder().linger(Duration.ofMillis(2)).build();
    Measurement.Result result = measure(new Plan("throughput", 1, 20_000, 0), options, WARM_UP);
    say("publish, 1 KiB events", "%s", Throughput.of(result.windows()).text());
    say("its nodes", "%s", Objects.requireNonNull(result.nodes()).text());
  }

  private void loneSynchronousPublish() {
    cluster.createTopic("lone", 1);
    Plan plan = new Plan("lone", 1, 1, 0);
    Measurement.Result result = measure(plan, ProducerOptions.defaults(), WARM_UP.dividedBy(5));
    say("lone synchronous publish", "%s", Percentiles.of(result.times()).text());
  }

  private Measurement.Result measure(Plan plan, ProducerOptions options, Duration warmUp) {
    Payloads payloads = Payloads.random(EVENT_BYTES, 0);
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        LoadGenerator load =
            new LoadGenerator(
                () -> client.producer(options), plan, (n, due) -> payloads.event(n))) {
      Measurement measurement = new Measurement(load.start(), Terminal.system(), processes());
      measurement.warmUp(warmUp);
      Measurement.Result result = measurement.measure(MEASURED);
      if (load.failed() > 0) {
        say(
            plan.topic(),
            "%d events failed, first with %s",
            load.failed(),
            String.valueOf(load.firstFailure()));
      }
      return result;
    }
  }

  private void pausesOnLeaderKill() throws InterruptedException {
    if (nodes == 1) {
      return;
    }
    cluster.createTopic("killed", 1);
    List<Long> pauses = new ArrayList<>();
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      for (int kill = 0; kill < KILLS; kill++) {
        cluster.awaitCaughtUp();
        pauses.add(pause(client));
      }
    }
    sayMillis("pause on leader kill, ms", pauses);
  }

  /** The longest time without an acknowledgement while a leader is killed, in milliseconds. */
  private long pause(FlotillaClient client) throws InterruptedException {
    int victim = cluster.awaitLeader("killed", 0);
    Plan plan = new Plan("killed", 1, 1, 200);
    long longest;
    try (LoadGenerator load =
        new LoadGenerator(client::producer, plan, (n, due) -> Event.of("tick"))) {
      load.start();
      TimeUnit.SECONDS.sleep(2);
      load.longestGapNanos(); // Forgets what came before.
      cluster.kill(victim);
      TimeUnit.SECONDS.sleep(7);
      longest = load.longestGapNanos();
    }
    cluster.start(victim);
    cluster.awaitReady();
    return TimeUnit.NANOSECONDS.toMillis(longest);
  }

  private void restart() {
    List<Long> starts = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      cluster.terminate(1);
      long started = System.nanoTime();
      cluster.start(1);
      cluster.awaitReady();
      starts.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - started));
    }
    sayMillis("node start to serving, ms", starts);
  }

  private void sayMillis(String what, List<Long> all) {
    Spread spread = Spread.of(all.stream().mapToDouble(Long::doubleValue));
    say(what, "median %.0f, all %s", spread.median(), all.stream().sorted().toList());
  }
}
