package io.flotilla.node.backup;

import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.backup.format.Waiting;
import io.flotilla.node.bucket.Buckets;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.controller.Controller;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.disk.FullDisks;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import io.flotilla.node.model.TrustedTime;
import io.flotilla.node.partition.PartitionSet;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.router.Router;
import io.flotilla.node.store.Store;
import io.flotilla.proto.state.v1.BackupState;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import io.flotilla.proto.state.v1.TopicOutcome;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * The components of a node that the backup uses. Immutable.
 *
 * @param time the nodes' agreed time
 * @param trusted the time that decides on deletions
 * @param buckets the backup's own, which {@link Backups} closes
 */
public record BackupNode(
    NodeConfig config,
    Router router,
    RaftHost raft,
    Store store,
    PartitionSet partitions,
    Controller controller,
    FullDisks disks,
    Time time,
    TrustedTime trusted,
    Buckets buckets) {

  static final Duration COMMIT_MAX = Duration.ofSeconds(20);

  /** The values of settings that a topic does not set. */
  StoredTopicSettings defaults() {
    return router.settings().topicDefaults();
  }

  MetadataImage image() {
    return router.image();
  }

  String clusterId() {
    return raft.identity().self().clusterId();
  }

  /** The folder of this cluster's backup. */
  BackupFolder folder(BackupState backup) {
    return new BackupFolder(buckets.open(backup.getUrl()), backup.getClusterId());
  }

  /** Whether a backup is on the same file system as this node's data. Blocks. */
  boolean isOnDataDisk(BackupFolder folder) {
    return buckets.isOnDiskOf(folder.bucket(), config.dir());
  }

  /** A fault of the bucket may be this node's alone, such as a lost mount. So it names the node. */
  String located(ErrorReason reason, @Nullable String message) {
    return (reason == ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE
            ? "node " + config.id() + ": "
            : "")
        + message;
  }

  /** When a shorter window takes effect; 0 if none waits. */
  long nextKeepUnixMs(BackupState backup) {
    return backup.getNextKeepMs() == 0
        ? 0
        : backup.getNextKeepAskedUnixMs() + router.settings().values().getKeepDelayMs();
  }

  /** The last free space of a disk is for the Raft logs and the store. */
  void requireDiskSpace(BackupFolder folder) {
    if (disks.isFull(config.id()) && isOnDataDisk(folder)) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE,
          "%s is on the disk of node %d, which is full"
              .formatted(folder.bucket().url(), config.id()));
    }
  }

  /** A Raft group's leadership on this node. A leader's memory is valid only during one. */
  record Leadership(Replica replica, long term, int recoveries) {}

  /** Null if this node does not lead the Raft group. */
  @Nullable Leadership leadership(long raftGroup) {
    Replica replica = raft.replica(raftGroup);
    return replica == null || !replica.isLeaderReady()
        ? null
        : new Leadership(replica, replica.status().term(), raft.recoveries(raftGroup));
  }

  @Nullable Leadership metadataLeadership() {
    return leadership(RaftGroupIds.METADATA);
  }

  /** Waits for a Raft entry. */
  static <T> T await(Future<T> commit) {
    return Waiting.result(
        commit, COMMIT_MAX, ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN, "a Raft entry");
  }

  /** Commits a command here, on the metadata leader. Returns when the image shows it. */
  MetadataOutcome commit(MetadataCommand.Builder command) {
    return shown(await(router.proposeHere(command.build())));
  }

  MetadataOutcome shown(MetadataOutcome outcome) {
    await(router.lease().reach(outcome.getRevision()));
    return outcome;
  }

  /** The Raft group's leader; 0 if none is known. */
  int leaderOf(RaftGroupInfo group) {
    return group.partitions().isEmpty()
        ? 0
        : router.leaderOf(group.partitions().get(0)).nodeId(router.nodeId());
  }

  /** Creates the hidden topic of the coordinators, unless it exists. On the metadata leader. */
  void createCoordinators() {
    if (image().hiddenTopic() == null) {
      MetadataCommand.Builder command = MetadataCommand.newBuilder();
      command.getCreateTopicsBuilder().addTopicsBuilder().setName(Coordinators.TOPIC);
      TopicOutcome outcome = commit(command).getTopics(0);
      if (outcome.getTopicId() == 0) {
        throw FlotillaException.notLeader(outcome.getMessage(), null);
      }
    }
  }
}
