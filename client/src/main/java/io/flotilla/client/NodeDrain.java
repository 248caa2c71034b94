package io.flotilla.client;

import java.util.List;

/**
 * The progress of a drain: what the drained nodes still hold.
 *
 * @param nodes their ids
 * @param groups Raft groups with replicas on them; 0: they can be taken away
 * @param replicas replicas of partitions, which they carry
 * @param obstacles why some of them cannot move now, in words
 * @param draining they are to; false: nobody asked for it, or that was taken back
 */
public record NodeDrain(
    List<Integer> nodes, int groups, int replicas, List<String> obstacles, boolean draining) {

  public NodeDrain {
    nodes = List.copyOf(nodes);
    obstacles = List.copyOf(obstacles);
  }

  /** They hold nothing. */
  public boolean isDone() {
    return groups == 0;
  }
}
