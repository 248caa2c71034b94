package io.flotilla.node.membership;

import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.group.RaftMemberState;
import io.flotilla.node.router.Router;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The replicas that the metadata assigns to this node. Reports their state to {@link Readiness},
 * and starts their rebuilds. Thread-safe.
 */
public record PlacedReplicas(Router router, RaftHost raft) implements Readiness.Replicas {

  @Override
  public CompletableFuture<Void> syncMetadata() {
    return router.catchUp();
  }

  @Override
  public Set<Long> placed() {
    Set<Long> groups = new HashSet<>();
    if (!router.image().isObserver(router.nodeId())) {
      groups.add(RaftGroupIds.METADATA);
    }
    router.image().groups().values().stream()
        .filter(group -> group.nodeIds().contains(router.nodeId()))
        .forEach(group -> groups.add(group.group()));
    return groups;
  }

  @Override
  public RaftMemberState memberState(long group) {
    Replica replica = raft.replica(group);
    // One that is offline for its rebuild hears no leader, but readiness must wait for it.
    return replica == null || raft.rebuilds().isOffline(group)
        ? RaftMemberState.OUTSIDE
        : replica.memberState();
  }

  @Override
  public boolean isMember(long group) {
    Replica replica = raft.replica(group);
    return replica != null && replica.isMember();
  }

  @Override
  public CompletableFuture<Void> catchUp(long group) {
    Replica replica = raft.replica(group);
    return replica == null
        ? CompletableFuture.failedFuture(new IllegalStateException("group " + group + " is gone"))
        : replica.readBarrier();
  }

  /**
   * Starts to rebuild this node's replica of a partition from the given nodes, the best one first.
   * Returns before the rebuild has finished.
   */
  public void rebuild(PartitionId id, List<Integer> from) {
    RaftGroupInfo group = router.group(id);
    if (group == null || raft.replica(group.group()) == null) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND,
          "node " + router.nodeId() + " has no replica of " + router.image().nameOf(id));
    }
    List<String> peers = new ArrayList<>();
    for (int node : from) {
      group.peers().stream()
          .filter(peer -> node != router.nodeId() && NodeIdentity.nodeIdOf(peer) == node)
          .forEach(peers::add);
    }
    if (peers.isEmpty() || peers.size() < from.size()) {
      throw FlotillaException.invalid(
          "from_nodes must name other nodes with a replica of "
              + router.image().nameOf(id)
              + ", were "
              + from);
    }
    raft.quarantine(group.group(), peers);
  }
}
