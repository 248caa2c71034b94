package io.flotilla.node.partition;

import io.flotilla.node.core.log.CarriedPartitions;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.disk.RaftGroupRows;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.WriteBatch;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the rows of deleted topics. Their Raft group remains, so that is a command in its log,
 * which its leader proposes, and every replica applies at the same place. It is proposed again
 * while there are rows: a late batch may have begun the partition anew. Rows of deleted Raft groups
 * are removed here. Confined to the thread that reconciles, but for what was dropped, which is safe
 * for any.
 */
final class DroppedPartitions {

  private static final Logger LOG = LoggerFactory.getLogger(DroppedPartitions.class);

  private final RaftHost raft;
  private final Store store;
  private final GroupCommitters committers;
  private final Set<PartitionId> underWay = ConcurrentHashMap.newKeySet();

  /** Dropped by their group's log, while the metadata here may still have them. */
  private final Set<PartitionId> dropped = ConcurrentHashMap.newKeySet();

  DroppedPartitions(RaftHost raft, Store store, GroupCommitters committers) {
    this.raft = raft;
    this.store = store;
    this.committers = committers;
  }

  void add(PartitionId id) {
    dropped.add(id);
  }

  boolean contains(PartitionId id) {
    return dropped.contains(id);
  }

  /** The metadata know by now. */
  void forget(MetadataImage image) {
    dropped.removeIf(id -> image.isGone(id.topicId()));
  }

  /** One look at all that has rows. */
  void look(MetadataImage image) {
    CarriedPartitions.all(store)
        .forEach(
            (group, partitions) -> {
              Replica replica = raft.replica(group);
              if (replica != null && replica.isLeaderReady()) {
                partitions.stream()
                    .filter(id -> image.isGone(id.topicId()))
                    .forEach(id -> propose(replica, id));
              } else if (replica == null && HostedRaftGroups.isGone(image, group)) {
                sweep(group, partitions);
              }
            });
  }

  private void propose(Replica replica, PartitionId id) {
    if (!underWay.add(id)) {
      return;
    }
    var unused =
        committers
            .of(replica)
            .drop(id)
            .whenComplete(
                (outcome, fault) -> {
                  underWay.remove(id);
                  if (fault == null) {
                    LOG.info("partition dropped partition={} group={}", id, replica.group());
                  } else {
                    LOG.debug("could not drop partition {}; retrying", id, fault);
                  }
                });
  }

  private void sweep(long group, List<PartitionId> partitions) {
    try (WriteBatch batch = store.newBatch()) {
      RaftGroupRows.drop(group, batch);
      store.commit(batch);
    }
    partitions.stream()
        .map(PartitionId::topicId)
        .distinct()
        .forEach(topicId -> LogReader.reclaimTopic(topicId, store));
    LOG.info("partitions removed with their group partitions={} group={}", partitions, group);
  }
}
