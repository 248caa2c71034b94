package io.flotilla.client.internal.admin;

import io.flotilla.client.BackupList;
import io.flotilla.client.BackupPoint;
import io.flotilla.client.BackupSource;
import io.flotilla.client.BackupStatus;
import io.flotilla.client.BackupVerification;
import io.flotilla.client.Restore;
import io.flotilla.proto.v1.Backup;
import io.flotilla.proto.v1.BackupDelay;
import io.flotilla.proto.v1.ClusterBackup;
import io.flotilla.proto.v1.ListBackupsResponse;
import io.flotilla.proto.v1.RestoreState;
import io.flotilla.proto.v1.SavedTopic;
import io.flotilla.proto.v1.VerifyBackupResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Converts backups and restores between the public records and the protocol. Stateless. */
public final class BackupWire {

  private BackupWire() {}

  /** Null for 0, which the protocol uses for "no such time". */
  static @Nullable Instant time(long unixMs) {
    return unixMs == 0 ? null : Instant.ofEpochMilli(unixMs);
  }

  /** A given time never becomes 0, which would select the newest point. */
  static long unixMs(@Nullable Instant time) {
    return time == null ? 0 : Math.max(1, ms(Duration.between(Instant.EPOCH, time)));
  }

  /** A given duration never becomes 0, which means "unchanged". The cluster checks the range. */
  static long ms(@Nullable Duration duration) {
    return duration == null ? 0 : Math.max(1, TimeUnit.MILLISECONDS.convert(duration));
  }

  public static io.flotilla.proto.v1.BackupSource source(BackupSource source) {
    return io.flotilla.proto.v1.BackupSource.newBuilder()
        .setUrl(source.url())
        .setClusterId(source.clusterId())
        .setAtUnixMs(unixMs(source.at()))
        .setPoint(source.point())
        .build();
  }

  static BackupPoint point(io.flotilla.proto.v1.BackupPoint point) {
    return new BackupPoint(
        point.getName(),
        Instant.ofEpochMilli(point.getBeganUnixMs()),
        Instant.ofEpochMilli(point.getEndedUnixMs()),
        point.getWhole());
  }

  static BackupStatus status(Backup backup) {
    return new BackupStatus(
        backup.getRunning(),
        backup.getUrl(),
        backup.getClusterId(),
        Duration.ofMillis(backup.getKeepMs()),
        Duration.ofMillis(backup.getIntervalMs()),
        time(backup.getStartedUnixMs()),
        time(backup.getRestorableFromUnixMs()),
        time(backup.getRestorableToUnixMs()),
        Instant.ofEpochMilli(backup.getClockUnixMs()),
        backup.getProblem(),
        backup.getBehindList().stream().map(BackupWire::delay).toList(),
        time(backup.getCollectedUnixMs()),
        backup.getCollectorProblem(),
        backup.getForeignPoint(),
        backup.getLostObjectsList(),
        backup.getMissedEvents(),
        backup.getExcludedTopics(),
        time(backup.getStoppedUnixMs()),
        backup.getNextKeepMs() == 0
            ? null
            : new BackupStatus.NextKeep(
                Duration.ofMillis(backup.getNextKeepMs()),
                Instant.ofEpochMilli(backup.getNextKeepUnixMs())),
        backup.getLoss().isEmpty()
            ? null
            : new BackupStatus.Loss(
                backup.getLoss(), Instant.ofEpochMilli(backup.getLossUnixMs())));
  }

  private static BackupStatus.Delay delay(BackupDelay delay) {
    return new BackupStatus.Delay(
        delay.getRaftGroup(), delay.getWhat(), delay.getWhy(), delay.getWaitingBytes());
  }

  public static BackupList list(ListBackupsResponse found) {
    return new BackupList(
        found.getUrl(), found.getClustersList().stream().map(BackupWire::cluster).toList());
  }

  private static BackupList.Cluster cluster(ClusterBackup backup) {
    return new BackupList.Cluster(
        backup.getClusterId(),
        backup.getOwn(),
        backup.getPointCount(),
        time(backup.getOldestUnixMs()),
        backup.hasNewest() ? point(backup.getNewest()) : null,
        time(backup.getWholeUnixMs()),
        backup.getTopicsList().stream().map(BackupWire::topic).toList(),
        backup.getTopicCount(),
        backup.getForeignPoint(),
        backup.getProblem());
  }

  private static BackupList.Topic topic(SavedTopic topic) {
    return new BackupList.Topic(
        topic.getName(),
        topic.getTopicId(),
        topic.getPartitionCount(),
        time(topic.getLastPointUnixMs()));
  }

  public static BackupVerification verification(VerifyBackupResponse found) {
    return new BackupVerification(
        found.getUrl(),
        found.getClusterId(),
        point(found.getPoint()),
        found.getPartitionsDone(),
        found.getPartitionCount(),
        found.getBytesDone(),
        found.getBytes(),
        found.getEvents(),
        found.getProblemsList());
  }

  /**
   * @param clockUnixMs the metadata leader's time; 0 if the response does not have it
   */
  static Restore restore(io.flotilla.proto.v1.Restore restore, long clockUnixMs) {
    long checked = restore.getCheckedUnixMs();
    return new Restore(
        restore.getId(),
        state(restore.getState()),
        restore.getUrl(),
        restore.getClusterId(),
        point(restore.getPoint()),
        restore.getTopic(),
        restore.getFollow(),
        time(restore.getStartedUnixMs()),
        restore.getTopicsDone(),
        restore.getTopicCount(),
        restore.getBytesDone(),
        restore.getBytes(),
        restore.getObstacle(),
        restore.getGapsList(),
        restore.getWarningsList(),
        time(restore.getReachedUnixMs()),
        checked == 0 || clockUnixMs == 0
            ? null
            : Duration.ofMillis(Math.max(0, clockUnixMs - checked)));
  }

  private static Restore.State state(RestoreState state) {
    return switch (state) {
      case RESTORE_STATE_PLANNED -> Restore.State.PLANNED;
      case RESTORE_STATE_RUNNING -> Restore.State.RUNNING;
      case RESTORE_STATE_FAILED -> Restore.State.FAILED;
      case RESTORE_STATE_FOLLOWING -> Restore.State.FOLLOWING;
      case RESTORE_STATE_DONE -> Restore.State.DONE;
      case RESTORE_STATE_CANCELLED -> Restore.State.CANCELLED;
      case RESTORE_STATE_UNSPECIFIED, UNRECOGNIZED -> Restore.State.UNKNOWN;
    };
  }
}
