package io.flotilla.client;

import java.util.List;

/**
 * A planned or running move of a Raft group's replicas to other nodes.
 *
 * @param what the partitions that it carries, in words
 * @param from the nodes that have them
 * @param to the nodes that are to have them; the same: they cannot move
 * @param underWay it has begun
 * @param obstacle why it cannot go on now; empty: it can
 * @param replicaBytes of each replica; 0: not known yet
 */
public record ReplicaMove(
    String what,
    List<Integer> from,
    List<Integer> to,
    boolean underWay,
    String obstacle,
    long replicaBytes) {

  public ReplicaMove {
    from = List.copyOf(from);
    to = List.copyOf(to);
  }
}
