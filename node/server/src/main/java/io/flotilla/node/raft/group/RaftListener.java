package io.flotilla.node.raft.group;

import io.flotilla.node.disk.DiskBudget;
import io.flotilla.node.disk.DiskStatus;
import java.util.List;

/** Is notified of changes of this node's Raft roles, on Ratis threads that must not be blocked. */
public interface RaftListener {

  /** This node leads the group and may serve: it has applied an entry of its own term. */
  void leaderReady(long group, long term);

  /** This node has learned that the group has a new leader, or no leader. */
  void leaderChanged(long group);

  /** An error after which this process must stop, such as a failed write to the log. */
  void fatal(String what, Throwable cause);

  /**
   * A rebuild is about to replace the group's rows. Readers must release them before this returns.
   * May block briefly.
   */
  default void rebuilding(long group) {}

  /** The rebuild has ended, successfully or not. The rows in the store are valid. */
  default void rebuilt(long group) {}

  /** The index that the local log must reach before the replica may vote; -1 = no minimum. */
  default long votesFrom(long group) {
    return -1;
  }

  /** The peer ids that the group should have, according to the metadata. */
  default List<String> wantedMembers(long group) {
    return List.of();
  }

  /** The disk that the logs must not fill. */
  default DiskStatus disk() {
    return DiskStatus.UNLIMITED;
  }

  /** What followers may receive until that disk is measured again. */
  default DiskBudget diskBudget() {
    return new DiskBudget();
  }

  /** The group's local replica belongs to another history. Its readers must be closed. */
  default void diverged(long group) {}

  /** A forced recovery is about to delete the group's local replica. May block, or throw. */
  default void discarding(long group) {}
}
