package io.flotilla.node.broker.backup;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.flotilla.node.backup.Backups;
import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.backup.format.PointList;
import io.flotilla.node.backup.format.PointName;
import io.flotilla.node.backup.restore.PointChoice;
import io.flotilla.node.backup.restore.RestorePlan;
import io.flotilla.node.backup.restore.SavedCluster;
import io.flotilla.node.bucket.Bucket;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.router.Router;
import io.flotilla.proto.state.v1.BackupState;
import io.flotilla.proto.state.v1.CatalogTopic;
import io.flotilla.proto.state.v1.RestoreJob;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.BackupSource;
import io.flotilla.proto.v1.ClusterBackup;
import io.flotilla.proto.v1.ListBackupsRequest;
import io.flotilla.proto.v1.ListBackupsResponse;
import io.flotilla.proto.v1.SavedTopic;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the backups that requests name. Thread-safe; blocks on the bucket. */
record BackupSources(Router router, Backups backups) {

  private static final int TOPICS_MAX = 5_000;

  /**
   * @param ownToo whether this cluster's backup is meant, if the URL has no other
   */
  PointChoice choice(BackupSource source, boolean ownToo) {
    return new PointChoice(
        folder(source, ownToo),
        source.getAtUnixMs(),
        source.getPoint(),
        backups.restoring().readers());
  }

  /** A URL means another cluster's backup first. That may be older than the operator expects. */
  RestorePlan plan(RestoreJob wanted, String topic, BackupSource source) {
    PointChoice choice = choice(source, true);
    BackupFolder chosen = choice.newest().folder();
    BackupState own = router.image().backup();
    RestoreJob.Builder job = wanted.toBuilder();
    if (source.getClusterId().isEmpty()
        && chosen.bucket().url().equals(own.getUrl())
        && !chosen.clusterId().equals(own.getClusterId())) {
      job.addWarnings(
          "this is the backup of another cluster. For this cluster's, leave --from out");
    }
    return RestorePlan.ofTopic(job.build(), topic, choice);
  }

  private BackupFolder folder(BackupSource source, boolean ownToo) {
    Bucket bucket = backups.bucket(source.getUrl());
    String last = router.image().backup().getClusterId();
    String id =
        !source.getClusterId().isEmpty()
            ? source.getClusterId()
            : source.getUrl().isEmpty() ? last : "";
    if (!id.isEmpty()) {
      BackupFolder named = new BackupFolder(bucket, id);
      if (!named.exists()) {
        throw none(bucket.url() + " has no backup of cluster " + id);
      }
      return named;
    }
    List<BackupFolder> all = backups.folders(source.getUrl());
    List<BackupFolder> others =
        all.stream().filter(one -> !one.clusterId().equals(backups.clusterId())).toList();
    if (others.size() > 1) {
      throw FlotillaException.invalid(
          ("%s has backups of several clusters. Choose one with --cluster-id: %s. See them"
                  + " with flotilla backup list")
              .formatted(
                  bucket.url(),
                  String.join(", ", Lists.transform(others, BackupFolder::clusterId))));
    }
    if (others.isEmpty() && (all.isEmpty() || !ownToo)) {
      throw none(
          bucket.url()
              + (all.isEmpty() ? " has no backup" : " has only the backup of this cluster"));
    }
    return (others.isEmpty() ? all : others).get(0);
  }

  private static FlotillaException none(String why) {
    return new FlotillaException(ErrorReason.ERROR_REASON_NO_BACKUP, why);
  }

  /** Whether this cluster writes to a folder now. */
  boolean isRunning(BackupFolder folder) {
    return backups.runs()
        && folder.clusterId().equals(backups.clusterId())
        && folder.bucket().url().equals(router.image().backup().getUrl());
  }

  ListBackupsResponse list(ListBackupsRequest request) {
    ListBackupsResponse.Builder response =
        ListBackupsResponse.newBuilder().setUrl(backups.bucket(request.getUrl()).url());
    int room = TOPICS_MAX;
    for (BackupFolder folder : backups.folders(request.getUrl())) {
      ClusterBackup one = describe(folder, request.getPrefix(), room);
      room -= one.getTopicsCount();
      response.addClusters(one);
    }
    return response.build();
  }

  private ClusterBackup describe(BackupFolder folder, String prefix, int topicsMax) {
    PointList points = PointList.of(folder);
    ClusterBackup.Builder cluster =
        ClusterBackup.newBuilder()
            .setClusterId(folder.clusterId())
            .setOwn(folder.clusterId().equals(backups.clusterId()))
            .setPointCount(points.count())
            .setOldestUnixMs(end(points.oldest()))
            .setWholeUnixMs(end(points.whole()));
    PointName newest = points.newest();
    if (newest == null) {
      return cluster.build();
    }
    try {
      SavedCluster saved = new SavedCluster(folder, newest, backups.restoring().readers());
      List<SavedTopic> topics =
          Stream.concat(
                  saved.catalog().getDeletedTopicsList().stream(),
                  saved.catalog().getTopicsList().stream())
              .filter(topic -> topic.getName().startsWith(prefix))
              .map(BackupSources::topic)
              .sorted(Comparator.comparing(SavedTopic::getName))
              .toList();
      PointName foreign = points.foreignTo(saved.point().getWriters());
      cluster
          .setNewest(BackupDescriptions.point(saved))
          .setTopicCount(topics.size())
          .addAllTopics(Iterables.limit(topics, topicsMax))
          .setForeignPoint(foreign == null ? "" : foreign.toString());
    } catch (FlotillaException why) {
      if (why.reason() == ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE) {
        throw why;
      }
      cluster
          .setNewest(BackupDescriptions.point(newest, 0))
          .setProblem(String.valueOf(why.getMessage()));
    }
    return cluster.build();
  }

  private static SavedTopic topic(CatalogTopic saved) {
    return SavedTopic.newBuilder()
        .setName(saved.getName())
        .setTopicId(saved.getTopicId())
        .setPartitionCount(saved.getPartitions())
        .setLastPointUnixMs(end(PointName.parse(saved.getLastPoint())))
        .build();
  }

  private static long end(@Nullable PointName point) {
    return point == null ? 0 : point.endedUnixMs();
  }
}
