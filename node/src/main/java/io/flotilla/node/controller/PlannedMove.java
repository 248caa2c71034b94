package io.flotilla.node.controller;

import java.util.List;

/**
 * A move of a Raft group's replicas to other nodes: planned, running or blocked.
 *
 * @param what the partitions that it carries, in words
 * @param from the nodes that have them
 * @param to the nodes that are to have them; the same: they cannot move
 * @param underWay it has begun
 * @param obstacle why it cannot go on now; empty: it can
 * @param bytes of a replica; 0: not known yet
 */
public record PlannedMove(
    String what,
    List<Integer> from,
    List<Integer> to,
    boolean underWay,
    String obstacle,
    long bytes) {

  public PlannedMove {
    from = List.copyOf(from);
    to = List.copyOf(to);
  }
}
