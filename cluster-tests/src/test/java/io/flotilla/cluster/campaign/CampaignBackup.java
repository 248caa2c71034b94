package io.flotilla.cluster.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.Backups;
import io.flotilla.client.CommittedOffset;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupDescription;
import io.flotilla.cluster.check.Checker;
import io.flotilla.cluster.check.History;
import io.flotilla.cluster.check.Violation;
import io.flotilla.cluster.check.Violation.Invariant;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Restoring;
import io.flotilla.cluster.harness.TestBucket;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.ReplicaDump;
import io.flotilla.proto.v1.Backup;
import io.flotilla.proto.v1.BackupPoint;
import io.flotilla.proto.v1.BackupSource;
import io.flotilla.proto.v1.VerifyBackupResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The backup of a campaign's cluster. Its window is so short that new cycles, rewrites and the
 * collector meet the faults. Confined to the test's thread.
 */
record CampaignBackup(TestCluster cluster, TestBucket bucket, Duration keep, Duration interval) {
  private static final Duration KEEP = Duration.ofSeconds(20);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Besides those that the checks ask for. */
  private static final int POINTS_MIN = 3;

  CampaignBackup(TestCluster cluster, TestBucket bucket) {
    this(cluster, bucket, KEEP, INTERVAL);
  }

  /** Prepares a cluster that is not started yet. */
  static TestCluster prepare(TestCluster cluster, TestBucket bucket) {
    return cluster.with("topics.cleanup-interval: 2s").withJava(bucket.javaOptions());
  }

  private <T> T ask(Function<Admin, T> question) {
    try (FlotillaClient client = cluster.login().client()) {
      return question.apply(client.admin());
    }
  }

  /** Starts the backup unless it runs. Returns a new point. */
  BackupPoint begin() {
    return ask(admin -> {
      admin.backups().start(bucket.url(), keep, interval);
      return admin.backups().backUpNow(Campaign.SOON);
    });
  }

  /** For a healed cluster: the backup has gone on since that point, and lacks nothing. */
  void check(BackupPoint first, long acknowledged) {
    try (FlotillaClient client = cluster.login().client()) {
      Backups backups = client.admin().backups();
      BackupPoint last = backups.backUpNow(Campaign.SOON);
      long points = number(last) - number(first) - 1;
      assertThat(points).as("points during the run").isGreaterThanOrEqualTo(POINTS_MIN);
      VerifyBackupResponse read =
          backups.verify(BackupSource.getDefaultInstance(), Campaign.SOON, progress -> {});
      assertThat(read.getProblemsList()).as("what the backup lacks").isEmpty();
      assertThat(read.getEvents()).as("events in the backup").isGreaterThanOrEqualTo(acknowledged);
      Await.until(
          "the collector has run",
          Campaign.SOON,
          () -> backups.describe().getCollectedUnixMs() > first.getEndedUnixMs());
      Backup status = backups.describe();
      assertThat(status.getForeignPoint()).as("a foreign point").isEmpty();
      assertThat(status.getLostObjectsList()).as("lost objects").isEmpty();
      System.out.printf("  the backup has begun %d points, and lacks nothing%n", points);
    }
  }

  private static long number(BackupPoint point) {
    return Long.parseLong(point.getName().substring(0, point.getName().indexOf('-')));
  }

  /**
   * Destroys all nodes, and restores the cluster on new ones. Their replicas join the histories of
   * these topics, which are then checked again.
   */
  List<Violation> loseAllAndRestore(
      Map<String, History> histories, int nodes, Consumer<TestCluster> furtherCheck) {
    Map<String, Long> committed = ask(admin -> committed(admin, histories.keySet()));
    assertThat(committed).as("committed offsets").isNotEmpty();
    ask(admin -> admin.backups().backUpNow(Campaign.SOON));
    cluster.killAll();
    cluster.ids().forEach(cluster::wipe);
    List<Violation> violations = new ArrayList<>();
    try (TestCluster next = TestCluster.of(nodes).start();
        FlotillaClient client = FlotillaClient.connect(next.servers())) {
      new Restoring(client.admin().backups(), Campaign.SOON.multipliedBy(2)).cluster(bucket.url());
      next.awaitCaughtUp();
      furtherCheck.accept(next);
      histories.forEach((topic, history) -> {
        ReplicaDump.recordRestored(next::wire, topic, history);
        violations.addAll(Checker.check(history));
      });
      Map<String, Long> restored = committed(client.admin(), histories.keySet());
      if (!restored.equals(committed)) {
        violations.add(
            new Violation(Invariant.COMMIT_IS_KEPT, committed + " were restored as " + restored));
      }
    }
    return violations;
  }

  private static Map<String, Long> committed(Admin admin, Set<String> topics) {
    Map<String, Long> all = new TreeMap<>();
    for (GroupDescription group : admin.listGroups("")) {
      for (String topic : topics) {
        for (CommittedOffset one : admin.committedOffsets(group.name(), topic)) {
          if (one.offset() != null) {
            all.put(group.name() + " in " + topic + "-" + one.partition(), one.offset());
          }
        }
      }
    }
    return all;
  }
}
