package io.flotilla.cluster.figures;

import static io.flotilla.cluster.figures.BackupBench.LARGE_BYTES;
import static io.flotilla.cluster.figures.BackupBench.MB;
import static io.flotilla.cluster.figures.BackupBench.PATIENCE;
import static io.flotilla.cluster.figures.BackupBench.WINDOW;
import static io.flotilla.cluster.figures.BackupBench.last;
import static io.flotilla.cluster.figures.BackupBench.say;
import static io.flotilla.cluster.figures.BackupBench.seconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.Spread;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.BucketAgent.Fault;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Restoring;
import io.flotilla.cluster.harness.TestBucket;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.FullLoad;
import io.flotilla.node.bucket.FaultyBucket.Kind;
import io.flotilla.proto.v1.Restore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Measures what the backup costs, and how fast it saves and restores. */
final class BackupFigures {
  private static final int ROUNDS = Integer.getInteger("figures.rounds", 12);
  private static final int WARM_UP_ROUNDS = 3;
  private static final int TOPICS = Integer.getInteger("figures.topics", 2_000);
  private static final int PARTITIONS = 6;

  private final BackupBench bench;

  private enum Mode {
    NO_BACKUP,
    FOLDER,
    BUCKET_DOWN
  }

  private BackupFigures(BackupBench bench) {
    this.bench = bench;
  }

  /** The figures by name, in the order in which they run. */
  private Map<String, Runnable> all() {
    Map<String, Runnable> all = new LinkedHashMap<>();
    all.put("backup-publish", this::publish);
    all.put("backup-restore", this::restore);
    all.put("backup-memory", this::memory);
    all.put("backup-lag", this::lag);
    all.put("backup-standby", this::standby);
    all.put("backup-requests", this::requests);
    all.put("backup-topics", this::restoreTopics);
    all.put("backup-evicted", new TierFigures(bench)::read);
    all.put("backup-move", new TierFigures(bench)::move);
    return all;
  }

  /** Runs the named figures; "backup" means all. */
  static void run(int nodes, List<String> names) {
    try (TestBucket bucket = new TestBucket();
        TestCluster cluster =
            TestCluster.of(nodes)
                .with("topics.cleanup-interval: 1s\n" + DiskFigures.NO_BALANCING)
                .with("backup.keep-delay: 0s") // The figure of the requests shortens the window.
                .withJava(bucket.javaOptions())
                .start();
        FlotillaClient client = BackupBench.client(cluster)) {
      BackupBench bench = new BackupBench(cluster, client, bucket);
      Map<String, Runnable> wanted = new BackupFigures(bench).all();
      if (!names.contains("backup")) {
        assertThat(names)
            .as("figures of the backup run without others")
            .isSubsetOf(wanted.keySet());
        wanted.keySet().retainAll(names);
      }
      try {
        wanted.forEach(
            (name, figure) -> {
              System.out.printf("(%s took %.0f s)%n", name, seconds(figure));
              bench.clear();
            });
      } catch (AssertionError | RuntimeException e) {
        cluster.report("figures");
        throw e;
      }
    }
  }

  /**
   * The modes take turns, so that the machine's drift affects all alike. Six rounds have all six
   * orders. The first rounds do not count, because the JIT compiler is still at work.
   */
  private void publish() {
    List<Map<Mode, Double>> rounds = new ArrayList<>();
    List<Mode> order = new ArrayList<>(List.of(Mode.values()));
    for (int i = -WARM_UP_ROUNDS; i < ROUNDS; i++) {
      System.out.println(i < 0 ? "warm-up" : "round " + (i + 1));
      Map<Mode, Double> round = new EnumMap<>(Mode.class);
      order.forEach(mode -> round.put(mode, mbPerSecond(mode)));
      if (i >= 0) {
        rounds.add(round);
      }
      Collections.rotate(order, 1);
      if ((i + 1) % order.size() == 0) {
        Collections.reverse(order);
      }
    }
    for (Mode mode : Mode.values()) {
      ToDoubleFunction<Map<Mode, Double>> rate = round -> round.getOrDefault(mode, 0.0);
      Spread share =
          Spread.of(
              rounds.stream()
                  .mapToDouble(
                      one -> rate.applyAsDouble(one) / one.getOrDefault(Mode.NO_BACKUP, 0.0)));
      say(
          "publish, " + mode,
          "%.1f MB/s, %.0f %% (%.0f to %.0f in %d rounds)",
          Spread.of(rounds.stream().mapToDouble(rate)).median(),
          100 * share.median(),
          100 * share.least(),
          100 * share.most(),
          ROUNDS);
    }
  }

  /** The warm-up lasts one interval, so each measured second has its share of uploads. */
  private double mbPerSecond(Mode mode) {
    Duration interval = WINDOW.dividedBy(4);
    bench.cluster().createTopic("busy", PARTITIONS);
    if (mode != Mode.NO_BACKUP) {
      bench.start(Duration.ofDays(7), interval);
    }
    if (mode == Mode.BUCKET_DOWN) {
      bench.bucket().set(Fault.DOWN);
    }
    double rate;
    try (LoadGenerator load = bench.load("busy", 0)) {
      last(interval);
      long before = load.bytes();
      double seconds = seconds(() -> last(WINDOW));
      rate = (load.bytes() - before) / seconds / MB;
      // A backup that does not keep up would look cheap.
      Duration lag = mode == Mode.FOLDER ? Duration.between(restorableTo(), Instant.now()) : null;
      say(
          "  " + mode,
          "%.1f MB/s%s",
          rate,
          lag == null ? "" : ", the backup is %.1f s behind".formatted(lag.toMillis() / 1e3));
      assertThat(load.firstFailure()).isNull();
    }
    bench.clear();
    return rate;
  }

  private void restore() {
    bench.cluster().createTopic("large", PARTITIONS);
    double published = bench.fill("large", LARGE_BYTES);
    double mb = (double) bench.bytes("large") / MB;
    double saved = mb / seconds(bench::start);
    bench.backups().stop();
    double restored = mb / seconds(() -> bench.restoring().topic("large", "again"));
    assertThat(bench.bytes("again")).isEqualTo(bench.bytes("large"));
    say(
        "%.0f MB".formatted(mb),
        "published at %.0f MB/s, backed up at %.0f, restored at %.0f (%.0f %% of publishing)",
        published,
        saved,
        restored,
        100 * restored / published);
  }

  private void memory() {
    for (long bytes : List.of(LARGE_BYTES / 10, LARGE_BYTES)) {
      bench.cluster().createTopic("sized", 1);
      bench.fill("sized", bytes);
      String size = bench.bytes("sized") / MB + " MB";
      sayMemory(size + ", first backup", bench::start);
      sayMemory(size + ", restore", () -> bench.restoring().topic("sized", "again"));
      bench.clear();
    }
  }

  /** Each sample of the heap forces a full collection. */
  private void sayMemory(String what, Runnable task) {
    CompletableFuture<Void> running = CompletableFuture.runAsync(task);
    long heap = 0;
    long resident = 0;
    int samples = 0;
    do {
      for (NodeProcess node : bench.cluster().ids().map(bench.cluster()::node).toList()) {
        resident = Math.max(resident, node.residentKib() >> 10);
        heap = Math.max(heap, node.liveHeapBytes() >> 20);
        samples++;
      }
    } while (!running.isDone());
    running.join();
    say(what, "largest live heap %d MiB, resident %d MiB, of %d samples", heap, resident, samples);
  }

  private Instant restorableTo() {
    return Instant.ofEpochMilli(bench.backups().describe().getRestorableToUnixMs());
  }

  private void lag() {
    bench.cluster().createTopic("steady", PARTITIONS);
    bench.start();
    sayLag("acknowledged to restorable", this::restorableTo);
  }

  private void standby() {
    bench.cluster().createTopic("steady", PARTITIONS);
    bench.start();
    try (TestCluster standby = TestCluster.of(bench.cluster().size()).start();
        FlotillaClient client = BackupBench.client(standby);
        Producer producer = client.producer()) {
      Restoring restoring = new Restoring(client.admin().backups(), PATIENCE);
      Restore following = restoring.follow(bench.bucket().url());
      sayLag(
          "acknowledged to standby",
          () -> Instant.ofEpochMilli(restoring.now(following).getReachedUnixMs()));
      double promoted = seconds(() -> client.admin().backups().promote(false, PATIENCE));
      double written = seconds(() -> producer.publish("steady", Event.of("first")).join());
      say("promote", "%.1f s, and %.1f s to the first publish", promoted, written);
    }
  }

  /**
   * Publishes 1,000 events a second. Takes moments at a steady pace, and measures how long it takes
   * until all that was acknowledged at each has arrived.
   */
  private void sayLag(String what, Supplier<@Nullable Instant> arrivedTo) {
    Queue<Instant> open = new ArrayDeque<>();
    List<Double> lags = new ArrayList<>();
    Instant end = Instant.now().plus(WINDOW.multipliedBy(3));
    try (LoadGenerator load = bench.load("steady", 1_000)) {
      Await.until(
          "all has arrived",
          PATIENCE,
          () -> {
            Instant arrived = arrivedTo.get();
            Instant now = Instant.now();
            while (arrived != null && !open.isEmpty() && open.element().isBefore(arrived)) {
              lags.add(Duration.between(open.remove(), now).toMillis() / 1e3);
            }
            if (now.isBefore(end)) {
              open.add(now);
            }
            return open.isEmpty();
          });
      assertThat(load.firstFailure()).isNull();
    }
    Collections.sort(lags);
    say(
        what,
        "p50 %.1f s, p99 %.1f s",
        lags.get(lags.size() / 2),
        lags.get(lags.size() * 99 / 100));
  }

  private List<String> createSmallTopics() {
    List<String> names = IntStream.range(0, TOPICS).mapToObj(i -> "small-" + i).toList();
    bench.admin().createTopics(names.stream().map(name -> NewTopic.of(name, 1)).toList());
    return names;
  }

  private static void publishToEach(Producer producer, List<String> topics) {
    Event event = Event.of("x".repeat(100));
    topics.stream()
        .map(topic -> producer.publish(topic, event))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private void requests() {
    List<String> topics = createSmallTopics();
    TestBucket bucket = bench.bucket();
    try (Producer producer = bench.client().producer()) {
      publishToEach(producer, topics);
      say("%,d topics, first backup".formatted(TOPICS), "%.1f s", seconds(bench::start));
      last(Duration.ofSeconds(1)); // The next round is then clearly inside the measurement.
      int before = bucket.requests();
      long begun = System.nanoTime();
      long intervals = Math.max(1, WINDOW.multipliedBy(3).toSeconds() / 10);
      while (BackupBench.secondsSince(begun) < 10 * intervals + 3) {
        publishToEach(producer, topics);
        last(Duration.ofMillis(500));
      }
      Map<Kind, Integer> busy = bucket.requestsSince(before);
      say(
          "%,d busy topics".formatted(TOPICS),
          "%.2f PUTs a second; in %d rounds %s",
          busy.getOrDefault(Kind.PUT, 0) / (10.0 * intervals),
          intervals,
          busy);
    }
    idleRequests();
  }

  /** What happens daily happens four times in a short window. */
  private void idleRequests() {
    TestBucket bucket = bench.bucket();
    Duration interval = WINDOW.dividedBy(8);
    bench.start(Duration.ofDays(7), interval);
    int before = bucket.requests();
    last(interval.multipliedBy(4));
    say("idle, 4 rounds", "%s", bucket.requestsSince(before));

    bench.start(WINDOW, interval);
    last(WINDOW.multipliedBy(2)); // Until the busy time has left the window.
    int days = 4;
    awaitCollector();
    before = bucket.requests();
    IntStream.range(0, days).forEach(day -> awaitCollector());
    Map<Kind, Integer> idle = bucket.requestsSince(before);
    int all = idle.values().stream().mapToInt(Integer::intValue).sum();
    say("idle, daily work", "%d requests a day; in %d days %s", all / days, days, idle);
  }

  private void awaitCollector() {
    long before = bench.backups().describe().getCollectedUnixMs();
    Await.until(
        "old objects are deleted",
        PATIENCE,
        () -> bench.backups().describe().getCollectedUnixMs() != before);
  }

  private void restoreTopics() {
    List<String> topics = createSmallTopics();
    try (Producer producer = bench.client().producer()) {
      IntStream.range(0, 3).forEach(i -> publishToEach(producer, topics));
    }
    bench.start();
    bench.backups().stop();
    try (TestCluster next = TestCluster.of(bench.cluster().size()).start();
        FlotillaClient client = BackupBench.client(next)) {
      Restoring restoring = new Restoring(client.admin().backups(), PATIENCE);
      double seconds = seconds(() -> restoring.cluster(bench.bucket().url()));
      assertThat(FullLoad.ends(next, topics.get(TOPICS - 1))).containsExactly(3L);
      say("%,d small topics".formatted(TOPICS), "restored on new nodes in %.1f s", seconds);
    }
  }
}
