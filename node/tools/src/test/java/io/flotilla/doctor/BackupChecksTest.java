package io.flotilla.doctor;

import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_FAILED;
import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_FOLLOWING;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ClusterDescription;
import io.flotilla.proto.v1.Backup;
import io.flotilla.proto.v1.Restore;
import io.flotilla.proto.v1.RestoreState;
import io.flotilla.sampler.Samples;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the doctor says about each state of a backup. The interval is 10 s. */
class BackupChecksTest {
  private static final long NOW = Instant.parse("2026-11-22T10:00:00Z").toEpochMilli();
  private static final ClusterDescription CLUSTER = Samples.cluster(List.of(), 0, 1);

  private final Backup.Builder status =
      Backup.newBuilder()
          .setRunning(true)
          .setUrl("s3://acme/prod")
          .setClusterId(CLUSTER.clusterId())
          .setKeepMs(Duration.ofDays(7).toMillis())
          .setIntervalMs(10_000)
          .setStartedUnixMs(1)
          .setRestorableToUnixMs(NOW - 4_000)
          .setClockUnixMs(NOW);
  private List<String> tiered = List.of();
  private List<Restore> restores = List.of();

  private void expect(Check check, Verdict verdict, String... sentences) {

    assertThat(
            BackupChecks.all(
                new BackupEvidence(status.build(), restores, List.of(), tiered, null), CLUSTER))
        .filteredOn(one -> one.check() == check)
        .singleElement()
        .satisfies(
            one -> {
              assertThat(one.verdict()).as(one.toString()).isEqualTo(verdict);
              assertThat(String.join("\n", one.what())).contains(sentences);
            });
  }

  private void restore(RestoreState state, String obstacle, Duration lag, Duration checked) {
    restores =
        List.of(
            Restore.newBuilder()
                .setId("restore-7")
                .setState(state)
                .setObstacle(obstacle)
                .setReachedUnixMs(NOW - lag.toMillis())
                .setCheckedUnixMs(NOW - checked.toMillis())
                .build());
  }

  @Test
  void aBackupThatFallsBehindWarnsAndThenFails() {
    status.addBehindBuilder().setWhat("partition orders-0").setWhy("it has no leader");
    status.setMissedEvents(3);
    expect(Check.BACKUP_BEHIND, Verdict.OK, "restorable up to 4 s ago", "3 events missed");
    status.setRestorableToUnixMs(NOW - 120_000);
    expect(Check.BACKUP_BEHIND, Verdict.WARN, "2 min ago", "orders-0: it has no leader", "missed");
    status.setRestorableToUnixMs(NOW - 3_600_000);
    expect(Check.BACKUP_BEHIND, Verdict.FAIL, "only up to 60 min ago");
  }

  @Test
  void aNewMetadataLeaderIsNoProblemUnlessItsRoundFails() {
    status.clearRestorableToUnixMs();
    expect(Check.BACKUP_BEHIND, Verdict.OK, "no whole point yet");
    status.setProblem("the bucket is full");
    expect(Check.BACKUP_BEHIND, Verdict.WARN, "knows no whole point", "the bucket is full");
  }

  @Test
  void noBackupIsANoteButACopyWhoseBackupStoppedIsAWarning() {
    status.setRunning(false);
    expect(Check.BACKUP_BEHIND, Verdict.OK, "is stopped");
    status.setClusterId("the-original");
    expect(Check.BACKUP_BEHIND, Verdict.WARN, "a copy of cluster the-original");
    status.setUrl("");
    expect(Check.BACKUP_BEHIND, Verdict.OK, "no backup");
  }

  @Test
  void lostObjectsAndASecondWriterFail() {
    status.setCollectorProblem("listing is forbidden");
    expect(Check.BACKUP_DAMAGED, Verdict.WARN, "listing is forbidden");
    status.addLostObjects("s-1-0-0");
    expect(Check.BACKUP_DAMAGED, Verdict.FAIL, "s-1-0-0");
    status.clearLostObjects();
    status.setForeignPoint("p-9");
    expect(Check.BACKUP_DAMAGED, Verdict.FAIL, "another copy", "p-9");
  }

  @Test
  void aStandbyOfAnIdleSourceIsNotBehind() {
    Duration day = Duration.ofDays(1);
    restore(RESTORE_STATE_FOLLOWING, "", day, Duration.ofSeconds(1));
    expect(Check.RESTORES, Verdict.OK, "up to 24 h ago");
    restore(RESTORE_STATE_FOLLOWING, "", day, day);
    expect(Check.RESTORES, Verdict.WARN, "behind the newest point");
    restore(RESTORE_STATE_FAILED, "s-1-0-0 is missing", day, day);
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
    status.setRunning(false);
    expect(Check.BACKUP_BEHIND, Verdict.WARN, "topic orders cannot evict events");
  }
}
