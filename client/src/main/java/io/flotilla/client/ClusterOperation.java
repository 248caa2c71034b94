package io.flotilla.client;

/**
 * A set of replica moves with one cause: a drain, a node replacement, a change of a replication
 * factor, or balancing. A {@link Restore} is an operation, too.
 *
 * @param id {@code drain-NODE}, {@code replace-NODE}, {@code replicas-TOPIC}, {@code balance} or
 *     {@code restore-NUMBER}
 * @param goal the goal of the operation, as text
 * @param raftGroups Raft groups that still have to move; balancing plans only a few at a time. For
 *     a restore: its unfinished topics, at least 1
 * @param replicaBytes the total bytes of these groups, counting one replica each, as of the last
 *     minute
 * @param waiting whether all of these groups are blocked now
 * @param obstacle why the operation or one of its groups is blocked; empty: none is blocked
 */
public record ClusterOperation(
    String id, String goal, int raftGroups, long replicaBytes, boolean waiting, String obstacle) {

  /** Whether it is a restore. {@link Backups#listRestores} has its details. */
  public boolean isRestore() {
    return id.startsWith(Restore.ID_PREFIX);
  }

  /** Whether nothing is left to move. */
  public boolean isDone() {
    return raftGroups == 0;
  }
}
