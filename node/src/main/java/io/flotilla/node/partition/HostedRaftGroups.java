package io.flotilla.node.partition;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.MetadataLimits;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.CopyState;
import io.flotilla.node.raft.group.RaftGroupStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Opens and closes replicas of Raft groups here, as the metadata wants it. Confined to the thread
 * that reconciles.
 */
final class HostedRaftGroups {

  private final RaftHost raft;
  private final String peerId;

  HostedRaftGroups(RaftHost raft) {
    this.raft = raft;
    this.peerId = raft.peerId();
  }

  /** It went on from a single copy, and the replica here does not yet know. */
  boolean isRecovered(RaftGroupInfo group) {
    return raft.replica(group.group()) != null
        && raft.recoveries(group.group()) < group.recoveries();
  }

  /** Opens a replica unless it is open. */
  void open(RaftGroupInfo group) {
    boolean founder = group.founders().contains(peerId);
    if (isRecovered(group)) {
      followRecovery(group, founder);
      return;
    }
    if (raft.replica(group.group()) != null) {
      raft.copies().reopen(group.group()); // Unless it is open.
      if (!founder || !raft.isStillborn(group.group())) {
        return;
      }
    }
    // Whoever is to replace a founder begins with nothing, no vote either, and is let in by the
    // leader: two such nodes must never elect each other on empty logs. Nor may the one whose
    // copy a recovery chose begin anew without it.
    if (group.recoveries() > 0 && !founder) {
      raft.copies().joinRecovered(group.group(), group.recoveries());
    } else {
      List<String> founders = founder && group.recoveries() == 0 ? group.founders() : List.of();
      raft.addGroup(group.group(), group.recoveries(), founders);
    }
  }

  /**
   * The group went on from a single copy: the one here, or one that is to be given to this node.
   */
  private void followRecovery(RaftGroupInfo group, boolean chosen) {
    if (chosen) {
      raft.recover(group.group(), group.recoveries());
    } else if (group.leaderNode() != 0) { // Until then the copy here may still be needed.
      raft.copies().joinRecovered(group.group(), group.recoveries());
    }
  }

  /**
   * Closes replicas of groups that are no more, or have moved to other nodes. Answers which.
   *
   * @param caughtUp the image has all that was committed to the metadata before this node started
   * @param due something else waits: what is left to do is done at the next look
   */
  List<Long> close(MetadataImage image, boolean caughtUp, BooleanSupplier due) {
    List<Long> closed = new ArrayList<>();
    for (long group : raft.groups()) {
      if (isGone(image, group)) {
        raft.removeGroup(group);
        closed.add(group);
      } else if (caughtUp && hasMoved(image, group) && !due.getAsBoolean()) {
        raft.copies().leave(group);
        closed.add(group);
      }
    }
    return closed;
  }

  /** The cluster's own groups are for ever, and their numbers below all that are given out. */
  static boolean isGone(MetadataImage image, long group) {
    return group >= MetadataLimits.FIRST_GROUP
        && group < image.nextGroup()
        && !image.groups().containsKey(group);
  }

  /**
   * What the metadata say is not enough to delete a replica: the group's leader may have been
   * slower to hear of it, and count on this one. Raft closes who is no longer a member.
   */
  private boolean hasMoved(MetadataImage image, long number) {
    RaftGroupInfo group = image.group(number);
    NodeInfo self = image.node(NodeIdentity.nodeIdOf(peerId));
    Replica replica = raft.replica(number);
    if (group == null
        || group.moves()
        || group.isPlacedOn(peerId)
        || group.leaderNode() == 0 // It goes on from a single copy, and that does not lead yet.
        || self == null
        || !self.peerId().equals(peerId)
        || replica == null) {
      return false;
    }
    RaftGroupStatus.Role role = replica.status().role();
    return role == RaftGroupStatus.Role.CLOSED
        || role == RaftGroupStatus.Role.JOINING
        || missedItsRemoval(group, replica);
  }

  /**
   * Its log ends within the change of members that took it out, and that is over. Opened on such a
   * log, Ratis waits for a leader for ever: it never stands for election, so nobody closes it.
   */
  private boolean missedItsRemoval(RaftGroupInfo group, Replica replica) {
    CopyState copy = replica.copy();
    return copy != null && !copy.members().contains(peerId) && copy.index() < group.membersIndex();
  }
}
