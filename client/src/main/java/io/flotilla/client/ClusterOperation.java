package io.flotilla.client;

/**
 * A set of replica moves with one cause: a drain, a node replacement, a change of a replication
 * factor, or balancing.
 *
 * @param id {@code drain-NODE}, {@code replace-NODE}, {@code replicas-TOPIC} or {@code balance}
 * @param goal the goal of the operation, as text
 * @param raftGroups Raft groups that still have to move; balancing plans only a few at a time
 * @param replicaBytes the total bytes of these groups, counting one replica each, as of the last
 *     minute
 * @param waiting whether all of these groups are blocked now
 * @param obstacle why the operation or one of its groups is blocked; empty: none is blocked
 */
public record ClusterOperation(
    String id, String goal, int raftGroups, long replicaBytes, boolean waiting, String obstacle) {

  /** Whether nothing is left to move. */
  public boolean isDone() {
    return raftGroups == 0;
  }
}
