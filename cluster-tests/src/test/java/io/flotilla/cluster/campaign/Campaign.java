package io.flotilla.cluster.campaign;

import io.flotilla.client.FlotillaClient;
import io.flotilla.cluster.check.Checker;
import io.flotilla.cluster.check.History;
import io.flotilla.cluster.check.HistoryFile;
import io.flotilla.cluster.check.Violation;
import io.flotilla.cluster.check.Violation.Invariant;
import io.flotilla.cluster.check.WorkCheck;
import io.flotilla.cluster.harness.TestBucket;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Bank;
import io.flotilla.cluster.workload.FullLoad;
import io.flotilla.cluster.workload.JobLoad;
import io.flotilla.cluster.workload.OldTopics;
import io.flotilla.cluster.workload.ReplicaDump;
import io.flotilla.cluster.workload.Target;
import io.flotilla.cluster.workload.TieredLoad;
import io.flotilla.cluster.workload.TransferLoad;
import io.flotilla.proto.v1.BackupPoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs scenarios on one cluster, one after the other, and checks each. Each scenario has its own
 * topic under full load. It fails as void if too few events were acknowledged or no fault was
 * injected. With a bucket the backup and a {@link JobLoad} run, and {@link #loseAllAndRestore} ends
 * the campaign. If the nodes also serve Kafka's clients, a {@link TransferLoad} runs. Confined to
 * the test's thread.
 */
final class Campaign {
  /** The availability target; see DESIGN, "What it must reach". */
  static final long RESUME_MEDIAN_MS_MAX = 2_000;

  static final long RESUME_WORST_MS_MAX = 5_000;

  private static final Duration CAUGHT_UP_MAX = Duration.ofSeconds(60);
  static final Duration SOON = Duration.ofSeconds(60);
  private static final int PARTITIONS = 4;

  /** Between writes. */
  private static final long PAUSE_MS = 50;

  /** The same when nodes restart often or are many, so that the load does not overload them. */
  private static final long LONG_PAUSE_MS = 150;

  /**
   * What a run must have.
   *
   * @param events acknowledged before the faults, and again after them
   * @param tick between two writes to the tiered topic, and between two scheduled events
   * @param slowdown multiplies the clients' pauses in a scenario that runs by time
   */
  private record Demands(int faultsMin, int events, Duration tick, int slowdown) {
    static final Demands USUAL = new Demands(1, 500, Duration.ofMillis(250), 1);

    /**
     * With the backup and the workers, the usual load saturates two processors. A restarted node
     * then needs a minute to catch up, which leaves time for only one fault in a scenario.
     */
    static final Demands SMALL_MACHINE = new Demands(1, 150, Duration.ofMillis(750), 3);

    /** Most runs have no fault, and the soak test's own load needs the processors. */
    static final Demands SOAK = new Demands(0, 100, Duration.ofSeconds(1), 1);
  }

  private final TestCluster cluster;
  private final Path reports;
  private final Demands demands;
  private final KillTimes kills = new KillTimes();
  private final @Nullable CampaignBackup backup;

  /** The topics of the last scenario. They stay until the next one, for the restore. */
  private final Map<String, History> last = new TreeMap<>();

  private @Nullable TransferLoad lastTransfers;
  private @Nullable EightDays past;
  private long acknowledged;
  private long faults;
  private int runs;

  /** The result of a scenario. */
  record Outcome(
      String name,
      long seed,
      int faults,
      long acknowledged,
      Duration caughtUp,
      List<Violation> violations,
      Path report) {
    @Override
    public String toString() {
      return "%-20s seed=%-12d %2d faults, %6d acknowledged, whole after %4.1f s: %s  %s"
          .formatted(
              name,
              seed,
              faults,
              acknowledged,
              caughtUp.toMillis() / 1e3,
              violations.isEmpty() ? "sound" : "BROKEN " + violations,
              report.getFileName());
    }
  }

  /**
   * Uses a running cluster.
   *
   * @param reports the folder for histories and reports
   * @param bucket null for no backup; otherwise see {@link CampaignBackup#prepare}
   */
  Campaign(TestCluster cluster, Path reports, @Nullable TestBucket bucket) {
    this(
        bucket == null ? null : new CampaignBackup(cluster, bucket),
        cluster,
        reports,
        bucket != null && Runtime.getRuntime().availableProcessors() < 4
            ? Demands.SMALL_MACHINE
            : Demands.USUAL);
  }

  /** For the soak test. */
  Campaign(CampaignBackup backup, Path reports) {
    this(backup, backup.cluster(), reports, Demands.SOAK);
  }

  private Campaign(
      @Nullable CampaignBackup backup, TestCluster cluster, Path reports, Demands demands) {
    this.backup = backup;
    this.demands = demands;
    this.cluster = cluster;
    this.reports = reports;
    try {
      Files.createDirectories(reports);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Gives the cluster a past, which {@link #loseAllAndRestore} checks. Call it first. */
  void beginEightDaysAgo() {
    past = new EightDays(cluster);
  }

  /** Runs one scenario for about this long. */
  Outcome run(Scenario scenario, Duration lasts, long seed) {
    return run(
        scenario.name(),
        seed,
        demands.slowdown() * (cluster.size() > 3 ? LONG_PAUSE_MS : PAUSE_MS),
        true,
        stage -> {
          long end = System.nanoTime() + lasts.toNanos();
          do {
            stage.play(scenario);
          } while (System.nanoTime() < end);
        });
  }

  /** Runs one round of each scenario in random order, and checks them together. */
  Outcome runEach(Collection<Scenario> scenarios, long seed) {
    return run(
        "EACH",
        seed,
        LONG_PAUSE_MS,
        false, // No pause: each round waits for progress instead.
        stage -> {
          List<Scenario> order = new ArrayList<>(scenarios);
          Collections.shuffle(order, stage.random());
          for (Scenario scenario : order) {
            System.out.println("  " + scenario);
            stage.play(scenario);
            stage.awaitProgress();
          }
        });
  }

  /** Runs any rounds. Each client pauses for so many milliseconds between two steps. */
  Outcome run(String name, long seed, long pause, boolean calms, Consumer<Stage> rounds) {
    String topic = name.toLowerCase(Locale.ROOT) + "-" + ++runs;
    System.out.printf("%s: seed=%d on %d nodes%n", name, seed, cluster.size());
    Random random = new Random(seed);
    last.keySet().forEach(this::delete);
    last.clear();
    if (lastTransfers != null) {
      lastTransfers.topics().forEach(this::delete);
      lastTransfers = null;
    }
    BackupPoint first = backup == null ? null : backup.begin();
    cluster.createTopic(topic, PARTITIONS);
    // Kafka's clients double the load. Nodes that are saturated need minutes to catch up.
    Target target = new Target(topic, PARTITIONS, cluster.hasKafka() ? 2 * pause : pause);
    FullLoad load = FullLoad.start(cluster, target, random.nextLong());
    try (load;
        TieredLoad tiered =
            backup == null
                ? null
                : new TieredLoad(cluster, topic + "-tiered", demands.tick(), seed);
        JobLoad jobs =
            backup == null ? null : new JobLoad(cluster, topic + "-jobs", demands.tick(), seed);
        TransferLoad transfers =
            backup == null || !cluster.hasKafka()
                ? null
                : new TransferLoad(cluster, new Bank(topic), demands.tick(), seed)) {
      TestBucket bucket = backup == null ? null : backup.bucket();
      Stage stage = new Stage(cluster, load, topic, PARTITIONS, random, kills, calms, bucket);
      List<Violation> stuck = new ArrayList<>();
      Duration caughtUp = Duration.ZERO;
      try {
        caughtUp = hurt(rounds, load, tiered, jobs, transfers, stage);
        if (transfers != null) {
          stuck.addAll(transfers.check());
        }
        stuck.addAll(ReplicaDump.verify(cluster, topic));
        if (jobs != null) {
          stuck.addAll(WorkCheck.check(jobs.record()));
          stuck.addAll(ReplicaDump.verify(cluster, topic + "-jobs"));
        }
        if (backup != null && first != null && tiered != null) {
          History evicted = tiered.record();
          stuck.addAll(Checker.check(evicted));
          stuck.addAll(ReplicaDump.verify(cluster, tiered.topic()));
          last.put(tiered.topic(), evicted);
          backup.check(first, load.history().acknowledged());
        }
        if (jobs != null && stuck.isEmpty()) {
          jobs.delete();
        }
      } catch (AssertionError e) {
        System.out.printf("%s: STUCK, seed=%d: %s%n", name, seed, e.getMessage());
        stuck.add(new Violation(Invariant.GOES_ON, String.valueOf(e.getMessage())));
        if (tiered != null) {
          tiered.close();
        }
        if (jobs != null) {
          jobs.close();
        }
        if (transfers != null) {
          transfers.close();
        }
        dumpWhatCanBe(load);
      }
      if (transfers != null) {
        transfers.history().write(file(name, "transfers.json"));
      }
      Outcome outcome = judge(name, seed, stage.faults(), load.history(), caughtUp, stuck);
      if (stuck.isEmpty()) {
        last.put(topic, load.history());
        lastTransfers = transfers;
      } else {
        last.clear(); // Its topics stay, for a diagnosis.
      }
      return outcome;
    }
  }

  /** Destroys the cluster, restores it on so many new nodes, and checks the last scenario again. */
  List<Violation> loseAllAndRestore(int nodes) {
    return loseAllAndRestore(nodes, restored -> {});
  }

  List<Violation> loseAllAndRestore(int nodes, Consumer<TestCluster> furtherCheck) {
    if (last.isEmpty()) {
      return List.of(new Violation(Invariant.GOES_ON, "void: the last scenario has not ended"));
    }
    List<Violation> violations = new ArrayList<>(past == null ? List.of() : past.check());
    Consumer<TestCluster> checks =
        furtherCheck.andThen(restored -> {
          if (lastTransfers != null) {
            violations.addAll(lastTransfers.checkRestored(restored));
          }
        });
    violations.addAll(Objects.requireNonNull(backup).loseAllAndRestore(last, nodes, checks));
    System.out.printf(
        "all nodes lost, restored on %d: %s%n",
        nodes, violations.isEmpty() ? "sound" : "BROKEN " + violations);
    return violations;
  }

  /** Returns how long the cluster took to recover fully. */
  private Duration hurt(
      Consumer<Stage> rounds,
      FullLoad load,
      @Nullable TieredLoad tiered,
      @Nullable JobLoad jobs,
      @Nullable TransferLoad transfers,
      Stage stage) {
    load.awaitAcknowledged(demands.events(), SOON);
    if (jobs != null) {
      stage.afterEachRound(jobs::requireProgress);
    }
    if (transfers != null) {
      transfers.requireProgress();
      stage.afterEachRound(transfers::requireProgress);
    }
    EightDays days = past;
    if (days != null) {
      stage.afterEachRound(() -> days.disturb(stage.random()));
    }
    rounds.accept(stage);
    load.awaitAcknowledged(demands.events(), SOON);
    if (transfers != null) {
      transfers.stop();
    }
    long healed = System.nanoTime();
    load.stopWriting();
    if (tiered != null) {
      tiered.stop();
    }
    if (jobs != null) { // Its workers hang on purpose, so their backlog has its own time limit.
      long begun = System.nanoTime();
      jobs.stop();
      healed += System.nanoTime() - begun;
    }
    load.finish();
    return Duration.ofNanos(System.nanoTime() - healed);
  }

  /** Records the replicas of a stuck cluster, so that they can still be checked. */
  private static void dumpWhatCanBe(FullLoad load) {
    try {
      load.breakOff();
    } catch (AssertionError | RuntimeException e) {
      System.out.println("  nor can all replicas be read: " + e.getMessage());
    }
  }

  private Path file(String name, String kind) {
    return reports.resolve("%03d-%s.%s".formatted(runs, name, kind));
  }

  private Outcome judge(
      String name,
      long seed,
      int fired,
      History history,
      Duration caughtUp,
      List<Violation> stuck) {
    kills.measure(history);
    List<Violation> violations = new ArrayList<>(stuck);
    violations.addAll(Checker.check(history));
    long told = history.acknowledged();
    if (fired < demands.faultsMin() || told < 2L * demands.events()) {
      violations.add(
          new Violation(
              Invariant.GOES_ON, "void: " + fired + " faults, " + told + " acknowledged"));
    }
    if (caughtUp.compareTo(CAUGHT_UP_MAX) > 0) {
      violations.add(new Violation(Invariant.GOES_ON, "whole only after " + caughtUp));
    }
    acknowledged += told;
    faults += fired;
    HistoryFile.write(history, file(name, "jsonl"));
    Path page = file(name, "html");
    HistoryPage.write(name + ", seed " + seed, history, violations, page);
    Outcome outcome = new Outcome(name, seed, fired, told, caughtUp, List.copyOf(violations), page);
    System.out.println(outcome);
    return outcome;
  }

  private void delete(String topic) {
    try (FlotillaClient client = cluster.login().client()) {
      OldTopics.delete(client, topic);
    }
  }

  KillTimes kills() {
    return kills;
  }

  @Override
  public String toString() {
    return "%d scenarios, %d faults, %d acknowledged events; %s"
        .formatted(runs, faults, acknowledged, kills);
  }
}
