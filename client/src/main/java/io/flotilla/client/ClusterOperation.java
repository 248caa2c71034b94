package io.flotilla.client;

/**
 * The moves of replicas that have one cause.
 *
 * @param id {@code drain-NODE}, {@code replace-NODE}, {@code replicas-TOPIC} or {@code balance}
 * @param goal what it is to reach, in words
 * @param groups Raft groups that are left; balancing plans only a few at a time
 * @param replicaBytes of one replica of each of them, as of the last minute
 * @param waiting none of them can go on now
 * @param obstacle why it waits, or why one of its groups does; empty: none does
 */
public record ClusterOperation(
    String id, String goal, int groups, long replicaBytes, boolean waiting, String obstacle) {

  /** Nothing is left. */
  public boolean isDone() {
    return groups == 0;
  }
}
