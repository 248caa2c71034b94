package io.flotilla.node.partition;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.MetadataLimits;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.CopyState;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.RaftGroupStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes this node's replicas of Raft groups to match the metadata. Confined to the
 * reconcile thread.
 */
final class HostedRaftGroups {

  private final RaftHost raft;
  private final String peerId;

  HostedRaftGroups(RaftHost raft) {
    this.raft = raft;
    this.peerId = raft.peerId();
  }

  /** Whether the group was recovered from a single copy, and the local replica predates that. */
  boolean isRecovered(RaftGroupInfo group) {
    return raft.replica(group.group()) != null
        && raft.recoveries(group.group()) < group.recoveries();
  }

  /**
   * Whether the replica has diverged or is offline for its rebuild, or it or the image predates a
   * forced recovery. Thread-safe.
   */
  boolean isStopped(long group, MetadataImage image) {
    RaftGroupInfo known = image.group(group);
    return raft.divergence().isStopped(group)
        || raft.rebuilds().isOffline(group)
        || (known != null && isRecovered(known))
        || image.recoveries() < raft.identity().recoveries();
  }

  /**
   * Only the metadata tells a restored single replica that its group has moved away. Thread-safe.
   *
   * @param caughtUp whether this node has all metadata committed before it started
   */
  boolean mayHaveLeft(RaftGroupInfo group, boolean caughtUp) {
    return group.isPlacedOn(peerId)
        ? !caughtUp && group.peers().size() == 1 && raft.divergence().hasJustStarted()
        : group.hasLeft(NodeIdentity.nodeIdOf(peerId));
  }

  /** Opens a replica unless it is open. */
  void open(RaftGroupInfo group) {
    boolean founder = group.founders().contains(peerId);
    if (isRecovered(group)) {
      followRecovery(group, founder);
      return;
    }
    if (raft.replica(group.group()) != null) {
      raft.copies().reopen(group.group()); // Does nothing if it is open.

      if (!founder || !raft.hasNoConfiguration(group.group())) {
        return;
      }
    }
    // A founder's replacement starts empty and without a vote, and the leader adds it. Two such
    // nodes must never elect each other with empty logs. The node whose copy a recovery chose must
    // not start a new group without that copy, either.
    if (group.recoveries() > 0 && !founder) {
      raft.copies().joinRecovered(group.group(), group.recoveries());
    } else {
      List<String> founders = founder && group.recoveries() == 0 ? group.founders() : List.of();
      raft.addGroup(group.group(), group.recoveries(), founders);
    }
  }

  /** Follows a recovery from a single copy: the local copy, or one that this node will receive. */
  private void followRecovery(RaftGroupInfo group, boolean chosen) {
    if (chosen) {
      raft.copies().recover(group.group(), group.recoveries());
    } else if (group.leaderNode() != 0) { // Until then, the local copy may still be needed.
      raft.copies().joinRecovered(group.group(), group.recoveries());
    }
  }

  /**
   * Closes the replicas of groups that were deleted or moved to other nodes. Returns those groups.
   *
   * @param caughtUp whether the image has all metadata committed before this node started
   * @param due whether other work is waiting; the remaining work is then left for the next pass
   */
  List<Long> close(MetadataImage image, boolean caughtUp, BooleanSupplier due) {
    List<Long> closed = new ArrayList<>();
    for (long group : raft.groups()) {
      if (isGone(image, group)) {
        raft.removeGroup(group);
        closed.add(group);
      } else if (wasRecoveredElsewhere(image.group(group)) || predatesMove(image.group(group))) {
        raft.copies().setAsideAndLeave(group);
        closed.add(group);
      } else if (caughtUp && hasMoved(image, group) && !due.getAsBoolean()) {
        raft.copies().leave(group);
        closed.add(group);
      }
    }
    return closed;
  }

  /** Such a replica may still have a majority of lost members, so Raft never closes it. */
  private boolean wasRecoveredElsewhere(@Nullable RaftGroupInfo group) {
    return group != null
        && isRecovered(group)
        && !group.isPlacedOn(peerId)
        && group.leaderNode() != 0;
  }

  /**
   * Whether the only replica of a group was restored from a snapshot, after the group had moved
   * away. It elects itself, and no other leader calls it.
   */
  private boolean predatesMove(@Nullable RaftGroupInfo group) {
    if (group == null || group.isPlacedOn(peerId) || group.leaderNode() == 0) {
      return false;
    }
    Replica replica = raft.replica(group.group());
    CopyState copy = replica != null && replica.status().ready() ? replica.copy() : null;
    long index = raft.members().index(group.group());
    return copy != null
        && copy.members().equals(List.of(peerId))
        && raft.recoveries(group.group()) == group.recoveries()
        && index >= 0
        && index < group.membersIndex();
  }

  /** Whether a group was deleted. The metadata's never is; its id is below all allocated ids. */
  static boolean isGone(MetadataImage image, long group) {
    return group >= MetadataLimits.FIRST_GROUP
        && group < image.nextGroup()
        && !image.groups().containsKey(group);
  }

  /**
   * The metadata alone is not enough to delete a replica. The group's leader may have older
   * metadata and still rely on this replica. Raft closes a replica that is no longer a member.
   */
  private boolean hasMoved(MetadataImage image, long number) {
    RaftGroupInfo group = image.group(number);
    NodeInfo self = image.node(NodeIdentity.nodeIdOf(peerId));
    Replica replica = raft.replica(number);
    if (group == null
        || group.moves()
        || group.isPlacedOn(peerId)
        || group.leaderNode() == 0 // Recovering from a single copy, which does not lead yet.
        || self == null
        || !self.peerId().equals(peerId)
        || replica == null) {
      return false;
    }
    RaftGroupStatus.Role role = replica.status().role();
    return role == RaftGroupStatus.Role.CLOSED
        || role == RaftGroupStatus.Role.JOINING
        || missedOwnRemoval(group, replica);
  }

  /**
   * Whether the replica's log ends inside the membership change that removed it, and that change
   * has completed. With such a log, Ratis waits for a leader forever. The replica never starts an
   * election, so no peer makes it close.
   */
  private boolean missedOwnRemoval(RaftGroupInfo group, Replica replica) {
    CopyState copy = replica.copy();
    return copy != null && !copy.members().contains(peerId) && copy.index() < group.membersIndex();
  }
}
