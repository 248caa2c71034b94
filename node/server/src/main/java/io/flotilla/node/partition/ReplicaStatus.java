package io.flotilla.node.partition;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.raft.group.RaftGroupStatus;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.ScheduleState;

/**
 * A partition's replica on this node, at one moment.
 *
 * @param term its Raft group's term
 * @param logStartOffset the first offset kept
 * @param highWatermark the first offset not yet readable here
 * @param appliedIndex the Raft index its group has applied
 * @param storedBytes the size of the batches on this node
 * @param evictedBytes the size of those that are only in the bucket
 * @param schedule the summary of its scheduled events
 */
public record ReplicaStatus(
    PartitionId partition,
    ReplicaState state,
    long term,
    long logStartOffset,
    long highWatermark,
    long appliedIndex,
    long storedBytes,
    long evictedBytes,
    ScheduleState schedule) {

  public long scheduledEvents() {
    return schedule.getMark().getWaitingEvents();
  }

  /** How long its first scheduled event has been due; 0 if none is, or a restore fills it. */
  public long overdueMs(MetadataImage image, long nowMs) {
    TopicInfo topic = image.topic(partition.topicId());
    return schedule.hasFirstDue() && topic != null && !topic.isRestoring()
        ? Math.max(0, nowMs - schedule.getFirstDue().getTimeUnixMs())
        : 0;
  }

  static ReplicaStatus of(Partition partition, RaftGroupStatus group, PartitionState sizes) {
    boolean damaged = partition.quarantined() && group.role() != RaftGroupStatus.Role.LEADER;
    return new ReplicaStatus(
        partition.id(),
        damaged ? ReplicaState.DAMAGED : ReplicaState.valueOf(group.role().name()),
        group.term(),
        partition.logStartOffset(),
        partition.bounds().end(),
        group.appliedIndex(),
        sizes.getStoredBytes() - sizes.getEvictedBytes(),
        sizes.getEvictedBytes(),
        sizes.getSchedule());
  }
}
