package io.flotilla.node.core.metadata;

import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.GroupChoice;
import io.flotilla.proto.state.v1.GroupState;
import io.flotilla.proto.state.v1.MetadataCounters;
import io.flotilla.proto.state.v1.ReplicaSet;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import java.util.TreeSet;

/**
 * The Raft groups that one command may open for its topics. Each is opened, and given its number,
 * when the first topic that names it is written. Confined to the thread that applies.
 */
final class NewRaftGroups {

  private final MetadataState state;
  private final List<ReplicaSet> replicas;
  private final WriteBatch batch;

  /** By their places in the command; 0 = not opened. */
  private final long[] numbers;

  NewRaftGroups(MetadataState state, List<ReplicaSet> replicas, WriteBatch batch) {
    this.state = state;
    this.replicas = replicas;
    this.batch = batch;
    this.numbers = new long[replicas.size()];
  }

  /**
   * Refuses what a topic cannot be carried by.
   *
   * @param own no other topic may be there
   */
  void check(GroupChoice choice, boolean own) {
    long number = choice.getGroup();
    if (number == 0) {
      if (choice.getOpened() < 0 || choice.getOpened() >= numbers.length) {
        throw FlotillaException.invalid("the command opens no group " + choice.getOpened());
      }
      check(replicas.get(choice.getOpened()));
      number = numbers[choice.getOpened()];
    }
    RaftGroupInfo there = number == 0 ? null : state.groups().get(number);
    if (number != 0 && (there == null || Coordinators.isCoordinator(number))) {
      throw new FlotillaException( // It is placed again then.
          ErrorReason.ERROR_REASON_LEADER_UNKNOWN,
          "group " + number + " was closed with its last topic");
    }
    if (there != null && (own || there.exclusive())) {
      throw FlotillaException.invalid("group " + number + " is not for several topics");
    }
  }

  private static void check(ReplicaSet replicas) {
    if (replicas.getPeersCount() == 0) {
      throw FlotillaException.invalid("a group of the topic has no replicas");
    }
    if (new TreeSet<>(nodeIds(replicas)).size() != replicas.getPeersCount()) {
      throw FlotillaException.invalid(
          "a group of the topic has two replicas on one node: " + replicas.getPeersList());
    }
  }

  static List<Integer> nodeIds(ReplicaSet replicas) {
    try {
      return replicas.getPeersList().stream().map(RaftGroupInfo::nodeId).toList();
    } catch (IllegalArgumentException e) {
      throw FlotillaException.invalid(
          "replicas " + replicas.getPeersList() + ": " + e.getMessage());
    }
  }

  /** The number of a group that was checked; it is opened if it is not there yet. */
  long number(GroupChoice choice, boolean own) {
    if (choice.getGroup() != 0) {
      return choice.getGroup();
    }
    int place = choice.getOpened();
    if (numbers[place] == 0) {
      MetadataCounters counters = state.counters();
      numbers[place] = counters.getNextGroup();
      GroupState row =
          GroupState.newBuilder()
              .setGroup(numbers[place])
              .addAllPeers(replicas.get(place).getPeersList())
              .setExclusive(own)
              .build();
      state.putGroup(row, List.of(), batch);
      state.setCounters(counters.toBuilder().setNextGroup(numbers[place] + 1).build(), batch);
    }
    return numbers[place];
  }
}
