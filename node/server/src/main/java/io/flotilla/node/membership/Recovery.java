package io.flotilla.node.membership;

import com.google.protobuf.ByteString;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.CopyState;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Sender;
import io.flotilla.node.partition.LogEnd;
import io.flotilla.node.partition.PartitionSet;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.group.RebuildStatus;
import io.flotilla.node.raft.history.LeaderTerms;
import io.flotilla.node.router.MetadataRaftGroup;
import io.flotilla.proto.internal.v1.DescribeRaftGroupsResponse;
import io.flotilla.proto.internal.v1.HelloRequest;
import io.flotilla.proto.internal.v1.PartitionCopy;
import io.flotilla.proto.internal.v1.RaftGroupCopy;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.task.TaskThread;
import java.util.Comparator;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * This node's part in a forced recovery after the loss of a majority. It reports the log position
 * and known members of each local replica. On request it makes this node the only member of the
 * metadata's Raft group. If another node was chosen, this node rejoins the group and takes that
 * node's metadata. The recovery of the other Raft groups is recorded in the metadata, and {@link
 * PartitionSet} applies it. Thread-safe.
 */
public final class Recovery implements AutoCloseable {

  private static final int NEWEST_TOPICS_MAX = 100;

  private final RaftHost raft;
  private final MetadataRaftGroup metadata;
  private final PartitionSet partitions;
  private final AtomicBoolean following = new AtomicBoolean();
  private volatile boolean interrupted;

  private final TaskThread thread =
      new TaskThread("flotilla-recovery", "could not join the recovered metadata group; retrying");

  public Recovery(MetadataRaftGroup metadata, PartitionSet partitions) {
    this.raft = metadata.raft();
    this.metadata = metadata;
    this.partitions = partitions;
  }

  /** The number of forced metadata recoveries that this node knows of. */
  public int metadataRecoveries() {
    return raft.identity().recoveries();
  }

  /** Why this node's metadata must not be served; empty if it may. Cheap enough for each call. */
  public String obstacle() {
    if (raft.divergence().isStopped(RaftGroupIds.METADATA)) {
      return "this node's metadata has diverged from the cluster's; run flotilla doctor";
    }
    return metadata.images().get().recoveries() < metadataRecoveries()
        ? "this node is catching up after a forced recovery"
        : "";
  }

  /** The log position and known members of each local replica. */
  public DescribeRaftGroupsResponse copies() {
    MetadataImage image = metadata.images().get();
    DescribeRaftGroupsResponse.Builder copies =
        DescribeRaftGroupsResponse.newBuilder()
            .setPeer(raft.peerId())
            .setRevision(obstacle().isEmpty() ? image.revision() : 0)
            .setNextTopicId(image.nextTopicId());
    image.topics().values().stream()
        .sorted(Comparator.comparingInt(TopicInfo::topicId).reversed())
        .limit(NEWEST_TOPICS_MAX)
        .forEach(topic -> copies.putNewestTopics(topic.topicId(), topic.name()));
    for (long group : raft.groups()) {
      Replica replica = raft.replica(group);
      CopyState state = replica == null ? null : replica.copy();
      if (replica != null && state != null) {
        copies.addCopies(
            withRebuild(group)
                .setRaftGroup(group)
                .setRecoveries(raft.recoveries(group))
                .setLeader(state.leader())
                .setStopped(raft.divergence().isStopped(group))
                .setDamaged(replica.isQuarantined())
                .setIncomplete(raft.rebuilds().isIncomplete(group))
                .addAllMembers(state.members())
                .addAllPreviousMembers(state.previous())
                .setLastTerm(state.term())
                .setLastIndex(state.index())
                .addAllPartitions(partitions.ends(group).stream().map(Recovery::copy).toList()));
      }
    }
    return copies.build();
  }

  private RaftGroupCopy.Builder withRebuild(long group) {
    RebuildStatus status = raft.rebuilds().status(group);
    RaftGroupCopy.Builder copy = RaftGroupCopy.newBuilder();
    return status == null
        ? copy
        : copy.setRebuildBytesLeft(status.bytesLeft()).setRebuildObstacle(status.obstacle());
  }

  private static PartitionCopy copy(LogEnd end) {
    return PartitionCopy.newBuilder()
        .setTopicId(end.partition().topicId())
        .setPartition(end.partition().partition())
        .setNextOffset(end.nextOffset())
        .setNewestEventUnixMs(end.newestEventMs())
        .setStoredBytes(end.storedBytes())
        .setAppendedBytes(end.appendedBytes())
        .build();
  }

  /** Makes this node the only member of the metadata's Raft group. Blocks briefly. */
  public void recoverMetadata(int recoveries) {
    if (raft.replica(RaftGroupIds.METADATA) == null) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND, "this node has no copy of the metadata");
    }
    raft.copies().recover(RaftGroupIds.METADATA, recoveries);
  }

  /** Adds what other nodes need to compare their metadata's history with this node's. */
  HelloRequest.Builder withHistory(HelloRequest.Builder report) {
    Sender self = raft.identity().sender();
    if (raft.replica(RaftGroupIds.METADATA) != null) {
      LeaderTerms last = raft.divergence().lastApplied(RaftGroupIds.METADATA, self.recoveries());
      report.setLastMetadataCommand(ByteString.copyFrom(last.toBytes()));
    }
    MetadataImage image = metadata.images().get();
    if (image.recoveries() == self.recoveries()) {
      report.addAllRecoveryTimes(image.recoveryTimes());
    }
    return report
        .setMetadataRecoveries(self.recoveries())
        .setRecoveredUnixMs(self.recoveredUnixMs());
  }

  /**
   * Stops this node if it is the only voter, and a node of its cluster has later metadata. That
   * node need not be known here: it may have joined after a snapshot of this node.
   */
  public void compareIfOnlyVoter(HelloRequest report) {
    if (raft.replica(RaftGroupIds.METADATA) != null
        && report.getNodeId() != raft.identity().self().nodeId()
        && report.getMetadataRecoveries() == raft.recoveries(RaftGroupIds.METADATA)
        && report.getRecoveredUnixMs() == raft.identity().sender().recoveredUnixMs()) {
      var theirs = LeaderTerms.parse(report.getLastMetadataCommand().asReadOnlyByteBuffer());
      raft.divergence().compareIfAlone(RaftGroupIds.METADATA, "node " + report.getNodeId(), theirs);
    }
  }

  /** Handles another node's forced metadata recoveries. May sync one file. */
  void onReport(HelloRequest report) {
    Sender sender = Hellos.sender(report);
    if (raft.identity().compareRecovery(sender) > 0) {
      String why = "node " + sender.nodeId() + " has a separate, later forced recovery";
      raft.divergence().stop(RaftGroupIds.METADATA, why);
    }
    int recoveries = sender.recoveries();
    boolean behind = recoveries > raft.recoveries(RaftGroupIds.METADATA) && mayFollow(report);
    if (recoveries > metadataRecoveries()) {
      raft.identity().learnRecoveries(recoveries);
      partitions.closeStopped(); // Events published to them would be lost.
    }
    boolean open = raft.replica(RaftGroupIds.METADATA) != null || interrupted;
    if (behind && open && following.compareAndSet(false, true)) {
      thread.execute(() -> follow(recoveries));
    }
  }

  /**
   * Whether the sender's metadata has this node's last recovery. If it lacks that, this node stops:
   * its recovered Raft groups would continue beside the sender's.
   */
  private boolean mayFollow(HelloRequest report) {
    MetadataImage published = metadata.images().get();
    MetadataImage own = published.revision() > 0 ? published : metadata.observer().stored();
    if (report.getMetadataRecoveries() <= own.recoveries()
        || own.isContinuedBy(report.getRecoveryTimesList())) {
      return true;
    }
    if (report.getRecoveryTimesCount() > 0) { // Otherwise the sender is still catching up.
      String why = "node " + report.getNodeId() + " has separate, and more, forced recoveries";
      raft.divergence().stop(RaftGroupIds.METADATA, why);
    }
    return false;
  }

  private void follow(int recoveries) {
    try {
      raft.copies().joinRecovered(RaftGroupIds.METADATA, recoveries);
      interrupted = false;
    } catch (RuntimeException e) {
      interrupted = true; // The old copy may already be deleted.
      throw e;
    } finally {
      following.set(false);
    }
  }

  /** Waits until a recovery in progress has been applied. */
  @Override
  public void close() {
    thread.finish();
  }
}
