package io.flotilla.client;

import java.util.List;

/**
 * The progress of a drain: what the drained nodes still hold.
 *
 * @param nodes their ids
 * @param raftGroups Raft groups with replicas on them; 0: the nodes can be removed
 * @param replicas partition replicas in these Raft groups
 * @param obstacles why some replicas cannot move now, as text
 * @param draining whether the nodes are being drained; false: no drain was requested, or it was
 *     cancelled
 */
public record NodeDrain(
    List<Integer> nodes, int raftGroups, int replicas, List<String> obstacles, boolean draining) {

  public NodeDrain {
    nodes = List.copyOf(nodes);
    obstacles = List.copyOf(obstacles);
  }

  /** Whether the nodes hold no more replicas. */
  public boolean isDone() {
    return raftGroups == 0;
  }
}
