package io.flotilla.client;

import java.util.List;

/**
 * The result of {@link Admin#moveLeader}.
 *
 * @param leads the node leads now; false: it is the preferred leader, and leads as soon as it
 *     answers and has nearly everything
 * @param partitions the partitions of the topic that moved together, in ascending order: those of
 *     one Raft group
 * @param otherPartitions how many partitions of other topics share that group, and moved along
 */
public record LeaderMove(boolean leads, List<Integer> partitions, int otherPartitions) {

  public LeaderMove {
    partitions = List.copyOf(partitions);
  }
}
