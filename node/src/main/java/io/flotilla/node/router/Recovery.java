package io.flotilla.node.router;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.partition.LogEnd;
import io.flotilla.node.partition.PartitionSet;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.CopyState;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.proto.internal.v1.DescribeGroupsResponse;
import io.flotilla.proto.internal.v1.GroupCopy;
import io.flotilla.proto.internal.v1.PartitionCopy;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.work.TaskThread;
import java.util.Comparator;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * This node's part in a forced recovery after the loss of a majority. It reports how complete its
 * replicas are. It makes its copy of the metadata the only one when asked, or follows when another
 * node's copy was chosen. (What the metadata says of other groups is followed by {@link
 * PartitionSet}.) Thread-safe.
 */
public final class Recovery implements AutoCloseable {

  private static final int NEWEST_TOPICS_MAX = 100;

  private final RaftHost raft;
  private final MetadataGroup metadata;
  private final PartitionSet partitions;
  private final AtomicBoolean following = new AtomicBoolean();
  private volatile boolean interrupted;

  private final TaskThread thread =
      new TaskThread("flotilla-recovery", "could not join the recovered metadata group; retrying");

  public Recovery(MetadataGroup metadata, PartitionSet partitions) {
    this.raft = metadata.raft();
    this.metadata = metadata;
    this.partitions = partitions;
  }

  /** How often the metadata went on from a single copy, as far as this node has followed. */
  public int metadataRecoveries() {
    return Math.max(raft.recoveries(RaftGroupIds.METADATA), metadata.observer().recoveries());
  }

  /** How complete the copies here are. */
  public DescribeGroupsResponse copies() {
    MetadataImage image = metadata.images().get();
    DescribeGroupsResponse.Builder copies =
        DescribeGroupsResponse.newBuilder()
            .setPeer(raft.peerId())
            .setNextTopicId(image.nextTopicId());
    image.topics().values().stream()
        .sorted(Comparator.comparingInt(TopicInfo::topicId).reversed())
        .limit(NEWEST_TOPICS_MAX)
        .forEach(topic -> copies.putNewestTopics(topic.topicId(), topic.name()));
    for (long group : raft.groups()) {
      Replica replica = raft.replica(group);
      CopyState state = replica == null ? null : replica.copy();
      if (state != null) {
        copies.addCopies(
            GroupCopy.newBuilder()
                .setGroup(group)
                .setRecoveries(raft.recoveries(group))
                .setLed(state.led())
                .addAllMembers(state.members())
                .setLastTerm(state.term())
                .setLastIndex(state.index())
                .addAllPartitions(partitions.ends(group).stream().map(Recovery::copy).toList()));
      }
    }
    return copies.build();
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

  /** Makes this node the only member of the metadata's group. Blocks for moments. */
  public void recoverMetadata(int recoveries) {
    if (raft.replica(RaftGroupIds.METADATA) == null) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND, "this node has no copy of the metadata");
    }
    raft.recover(RaftGroupIds.METADATA, recoveries);
  }

  /** Another node has followed so many recoveries of the metadata. Never blocks. */
  void heard(int recoveries) {
    boolean behind = recoveries > raft.recoveries(RaftGroupIds.METADATA);
    boolean open = raft.replica(RaftGroupIds.METADATA) != null || interrupted;
    if (behind && open && following.compareAndSet(false, true)) {
      thread.execute(() -> follow(recoveries));
    }
  }

  private void follow(int recoveries) {
    try {
      raft.copies().joinRecovered(RaftGroupIds.METADATA, recoveries);
      interrupted = false;
    } catch (RuntimeException e) {
      interrupted = true; // The old copy may be gone already.
      throw e;
    } finally {
      following.set(false);
    }
  }

  /** Waits for what is being followed. */
  @Override
  public void close() {
    thread.finish();
  }
}
