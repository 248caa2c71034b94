package io.flotilla.client;

import java.util.List;

/**
 * The result of {@link Admin#moveLeader}.
 *
 * @param leads whether the node leads now; false: it is the preferred leader, and will lead as soon
 *     as it is reachable and has nearly caught up
 * @param partitions the partitions of the topic that moved together, in ascending order; they share
 *     one Raft group
 * @param otherPartitions how many partitions of other topics share that group, and moved with it
 */
public record LeaderMove(boolean leads, List<Integer> partitions, int otherPartitions) {

  public LeaderMove {
    partitions = List.copyOf(partitions);
  }
}
