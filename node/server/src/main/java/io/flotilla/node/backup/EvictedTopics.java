package io.flotilla.node.backup;

import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.RateLimiter;
import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.backup.format.ObjectNames;
import io.flotilla.node.backup.format.SegmentFile;
import io.flotilla.node.backup.save.LeaderLog;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Snapshot;
import io.flotilla.proto.internal.v1.DamagedObject;
import io.flotilla.proto.internal.v1.FindEvicted;
import io.flotilla.proto.internal.v1.ForceEviction;
import io.flotilla.proto.internal.v1.RunBackupTaskRequest;
import io.flotilla.proto.internal.v1.RunBackupTaskResponse;
import io.flotilla.proto.state.v1.EndBackup;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.StoredBatch;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tiered storage on a node: reads evicted events, which are only in the bucket, and checks that a
 * new backup folder has them all. Also evicts at an operator's request. Thread-safe.
 */
record EvictedTopics(BackupNode node, BackupPeers peers) {
  private static final Logger LOG = LoggerFactory.getLogger(EvictedTopics.class);
  private static final RateLimiter WARNINGS = RateLimiter.create(0.1);
  private static final Duration FIND_MAX = Duration.ofMinutes(2);

  /** Reads a block from the folder of the last backup, which need not run or be this cluster's. */
  List<StoredBatch> read(
      PartitionId id, Segment segment, int block, Consumer<DamagedObject> damaged) {
    MetadataImage image = node.image();
    TopicInfo topic = image.topic(id.topicId());
    if (topic == null
        || id.partition() >= topic.partitionCount()
        || image.backup().getUrl().isEmpty()) {
      throw FlotillaException.notLeader(
          "this node's metadata does not say where the evicted events of " + id + " are", null);
    }
    long group = topic.groups().get(id.partition());
    try {
      return SegmentFile.block(node.folder(image.backup()), group, id, segment, block);
    } catch (FlotillaException why) {
      if (BackupFolder.isDamage(why) && image.backsUp(node.clusterId())) {
        damaged.accept(
            DamagedObject.newBuilder()
                .setRaftGroup(group)
                .setPartitionId(id.toLong())
                .setSegment(segment)
                .build());
      }
      String events =
          SegmentFile.offsets(segment.getFirstOffset(), segment.getEndOffset())
              + " of "
              + image.nameOf(id);
      if (WARNINGS.tryAcquire()) {
        LOG.warn("evicted {} cannot be read: {}", events, why.getMessage());
      }
      // The cause names the bucket, which not every reader may know.
      throw new FlotillaException(
          why.reason(),
          "only the bucket has %s, and %s. The log of node %d has the cause"
              .formatted(
                  events,
                  BackupFolder.isDamage(why)
                      ? "that object is missing or damaged"
                      : "it cannot be read",
                  node.router().nodeId()));
    }
  }

  /**
   * Throws unless a folder has every evicted segment. No leader evicts more of the last run.
   *
   * @param endedRun a run that is known to be over. A later one must not be ended
   */
  void requireIn(BackupFolder folder, long endedRun) {
    MetadataImage image = node.image();
    if (image.backup().getRun() != endedRun) {
      throw FlotillaException.invalid(
          "the backup was started meanwhile: see flotilla backup status");
    }
    for (RaftGroupInfo group : image.groups().values()) {
      if (!tiered(group, image).isEmpty()) {
        FindEvicted.Builder task =
            FindEvicted.newBuilder()
                .setRaftGroup(group.group())
                .setUrl(folder.bucket().url())
                .setRun(endedRun);
        peers.call(
            node.leaderOf(group), RunBackupTaskRequest.newBuilder().setFindEvicted(task), FIND_MAX);
      }
    }
  }

  private static List<PartitionId> tiered(RaftGroupInfo group, MetadataImage image) {
    return group.partitions().stream()
        .filter(
            id -> {
              TopicInfo topic = image.topic(id.topicId());
              return topic != null && topic.mayHaveEvicted();
            })
        .toList();
  }

  /** The other side of {@link #requireIn}, on the Raft group's leader. */
  void find(FindEvicted task) {
    MetadataImage image = node.image();
    RaftGroupInfo group = image.group(task.getRaftGroup());
    BackupNode.Leadership leadership = node.leadership(task.getRaftGroup());
    if (group == null || leadership == null || image.backup().getRun() != task.getRun()) {
      throw FlotillaException.notLeader("a leader of a tiered topic has changed: try again", null);
    }
    List<PartitionId> ids = tiered(group, image);
    LeaderLog log = new LocalLeaderLog(node, group.group(), leadership);
    EndBackup end = EndBackup.newBuilder().setRun(task.getRun()).build();
    log.commit(
        ids.stream()
            .map(
                id ->
                    PartitionCommand.newBuilder()
                        .setPartitionId(id.toLong())
                        .setEndBackup(end)
                        .build())
            .toList());
    Map<String, Needed> missing = new HashMap<>();
    try (Snapshot snapshot = log.snapshot()) {
      ids.forEach(id -> addNeeded(group.group(), id, new LogReader(snapshot, id), missing));
    }
    log.commit(List.of()); // The rows were those of the leader, and not of a replica that left.
    BackupFolder folder = new BackupFolder(node.buckets().open(task.getUrl()), node.clusterId());
    if (!missing.isEmpty() && folder.exists()) {
      folder.list(
          ObjectNames.group(group.group()),
          one -> {
            missing.computeIfPresent(
                one.name(), (name, needed) -> needed.bytes == one.bytes() ? null : needed);
            return !missing.isEmpty();
          });
    }
    if (!missing.isEmpty()) {
      throw lacks(folder, missing, image);
    }
  }

  private record Needed(PartitionId partition, long endOffset, long bytes) {}

  private static void addNeeded(
      long group, PartitionId id, LogReader log, Map<String, Needed> needed) {
    long localStart = log.state().getLocalStartOffset();
    log.segments()
        .visit(
            0,
            one -> {
              boolean evicted = one.getEndOffset() <= localStart;
              if (evicted) {
                needed.put(
                    ObjectNames.segment(group, id, one),
                    new Needed(id, one.getEndOffset(), BackupFolder.objectBytes(one)));
              }
              return evicted;
            });
  }

  private FlotillaException lacks(
      BackupFolder folder, Map<String, Needed> missing, MetadataImage image) {
    var last =
        Collections.max(
            missing.entrySet(), Comparator.comparingLong(one -> one.getValue().endOffset));
    PartitionId id = last.getValue().partition;
    String before = node.folder(image.backup()).url("");
    String remedy =
        before.equals(folder.url(""))
            ? "Mount the folder, or put its content back"
            : "Copy the object \"cluster\" and the folder \"groups\" from " + before + " to there";
    return new FlotillaException(
        ErrorReason.ERROR_REASON_BACKUP_INCOMPLETE,
        ("%s lacks evicted events, which no node has, such as %s. %s. Or give them up, in each"
                + " partition that is named: flotilla topic trim %s --partition %d --before %d")
            .formatted(
                folder.url(""),
                last.getKey(),
                remedy,
                requireNonNull(image.topic(id.topicId())).name(),
                id.partition(),
                last.getValue().endOffset));
  }

  /** Evicts a topic's listed segments without reading them back. Returns their bytes. */
  CompletableFuture<Long> force(TopicInfo topic) {
    CompletableFuture<Long> all = CompletableFuture.completedFuture(0L);
    for (long group : new TreeSet<>(topic.groups())) {
      ForceEviction task =
          ForceEviction.newBuilder().setRaftGroup(group).setTopicId(topic.topicId()).build();
      all = all.thenCompose(bytes -> force(task, bytes));
    }
    return all;
  }

  private CompletableFuture<Long> force(ForceEviction task, long before) {
    RaftGroupInfo group = node.image().group(task.getRaftGroup());
    return peers
        .run(
            group == null ? 0 : node.leaderOf(group),
            RunBackupTaskRequest.newBuilder().setForceEviction(task),
            BackupNode.COMMIT_MAX)
        .thenApply(RunBackupTaskResponse::getEvictedBytes)
        .thenCompose(
            bytes ->
                bytes == 0
                    ? CompletableFuture.completedFuture(before)
                    : force(task, before + bytes));
  }
}
