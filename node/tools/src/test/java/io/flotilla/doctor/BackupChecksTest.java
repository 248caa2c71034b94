package io.flotilla.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.BackupPoint;
import io.flotilla.client.BackupStatus;
import io.flotilla.client.ClusterDescription;
import io.flotilla.client.Restore;
import io.flotilla.sampler.Samples;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What the doctor says about each state of a backup. The interval is 10 s. */
class BackupChecksTest {
  private static final Instant NOW = Instant.parse("2026-11-22T10:00:00Z");
  private static final ClusterDescription CLUSTER = Samples.cluster(List.of(), 0, 1);

  private boolean running = true;
  private String url = "s3://acme/prod";
  private String clusterId = CLUSTER.clusterId();
  private @Nullable Instant restorableTo = NOW.minusSeconds(4);
  private String problem = "";
  private List<BackupStatus.Delay> behind = List.of();
  private String collectorProblem = "";
  private String foreignPoint = "";
  private List<String> lost = List.of();
  private long missed;
  private List<String> tiered = List.of();
  private List<Restore> restores = List.of();

  private void expect(Check check, Verdict verdict, String... sentences) {
    var status =
        new BackupStatus(
            running,
            url,
            clusterId,
            Duration.ofDays(7),
            Duration.ofSeconds(10),
            Instant.EPOCH,
            null,
            restorableTo,
            NOW,
            problem,
            behind,
            null,
            collectorProblem,
            foreignPoint,
            lost,
            missed,
            0,
            null,
            null,
            null);
    assertThat(
            BackupChecks.all(
                new BackupEvidence(status, restores, List.of(), tiered, null), CLUSTER))
        .filteredOn(one -> one.check() == check)
        .singleElement()
        .satisfies(
            one -> {
              assertThat(one.verdict()).as(one.toString()).isEqualTo(verdict);
              assertThat(String.join("\n", one.what())).contains(sentences);
            });
  }

  private void restore(Restore.State state, String obstacle, Duration lag, Duration checked) {
    var point = new BackupPoint("p", NOW, NOW, true);
    restores =
        List.of(
            new Restore(
                "restore-7",
                state,
                url,
                "old",
                point,
                "",
                true,
                NOW,
                0,
                1,
                0,
                0,
                obstacle,
                List.of(),
                List.of(),
                NOW.minus(lag),
                checked));
  }

  @Test
  void aBackupThatFallsBehindWarnsAndThenFails() {
    behind = List.of(new BackupStatus.Delay(1000, "partition orders-0", "it has no leader", 0));
    missed = 3;
    expect(Check.BACKUP_BEHIND, Verdict.OK, "restorable up to 4 s ago", "3 events missed");
    restorableTo = NOW.minusSeconds(120);
    expect(Check.BACKUP_BEHIND, Verdict.WARN, "2 min ago", "orders-0: it has no leader", "missed");
    restorableTo = NOW.minusSeconds(3600);
    expect(Check.BACKUP_BEHIND, Verdict.FAIL, "only up to 60 min ago");
  }

  @Test
  void aNewMetadataLeaderIsNoProblemUnlessItsRoundFails() {
    restorableTo = null;
    expect(Check.BACKUP_BEHIND, Verdict.OK, "no whole point yet");
    problem = "the bucket is full";
    expect(Check.BACKUP_BEHIND, Verdict.WARN, "knows no whole point", "the bucket is full");
  }

  @Test
  void noBackupIsANoteButACopyWhoseBackupStoppedIsAWarning() {
    running = false;
    expect(Check.BACKUP_BEHIND, Verdict.OK, "is stopped");
    clusterId = "the-original";
    expect(Check.BACKUP_BEHIND, Verdict.WARN, "a copy of cluster the-original");
    url = "";
    expect(Check.BACKUP_BEHIND, Verdict.OK, "no backup");
  }

  @Test
  void lostObjectsAndASecondWriterFail() {
    collectorProblem = "listing is forbidden";
    expect(Check.BACKUP_DAMAGED, Verdict.WARN, "listing is forbidden");
    lost = List.of("s-1-0-0");
    expect(Check.BACKUP_DAMAGED, Verdict.FAIL, "s-1-0-0");
    lost = List.of();
    foreignPoint = "p-9";
    expect(Check.BACKUP_DAMAGED, Verdict.FAIL, "another copy", "p-9");
  }

  @Test
  void aStandbyOfAnIdleSourceIsNotBehind() {
    Duration day = Duration.ofDays(1);
    restore(Restore.State.FOLLOWING, "", day, Duration.ofSeconds(1));
    expect(Check.RESTORES, Verdict.OK, "up to 24 h ago");
    restore(Restore.State.FOLLOWING, "", day, day);
    expect(Check.RESTORES, Verdict.WARN, "behind the newest point");
    restore(Restore.State.FAILED, "s-1-0-0 is missing", day, day);
    expect(Check.RESTORES, Verdict.FAIL, "the cluster has failed", "restore-7: s-1-0-0 is missing");
  }

  @Test
  void oldNodesAndMissingRightsAreNoFailure() {
    for (var evidence : List.of(BackupEvidence.NONE, BackupEvidence.unknown("denied"))) {
      assertThat(BackupChecks.all(evidence, CLUSTER)).noneMatch(Finding::wrong);
    }
  }

  @Test
  void aTieredTopicNeedsABackupThatRuns() {
    tiered = List.of("orders");
    expect(Check.BACKUP_BEHIND, Verdict.OK, "restorable");
    running = false;
    expect(Check.BACKUP_BEHIND, Verdict.WARN, "topic orders cannot evict events");
  }
}
