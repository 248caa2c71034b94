package io.flotilla.node.core.group;

import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.GroupTopic;
import java.util.Collection;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Assigns partitions to members. A pure function of its arguments: the same on every replica. */
interface PartitionAssignor {

  /** Same value as in flotilla.v1.Assignor. */
  int STICKY = 1;

  int RANGE = 2;
  int RACK_AWARE = 3;

  /**
   * Assigns each subscribed partition to one of its subscribers.
   *
   * @param members the members by id; each one's target is its previous assignment
   * @param topics the topics, ordered by id
   * @return the partitions of each member
   */
  Map<String, SortedSet<PartitionId>> assign(
      SortedMap<String, Member> members, Collection<GroupTopic> topics);

  /**
   * Which members may get a topic: its subscribers that may read it. If none may, all of them, so
   * that they report the denial.
   */
  static Predicate<Member> candidates(Collection<Member> members, String topic) {
    Predicate<Member> permitted = member -> member.wants(topic) && !member.isDenied(topic);
    return members.stream().anyMatch(permitted) ? permitted : member -> member.wants(topic);
  }

  /** The assignor that most members want. An empty group keeps its last one. */
  static int chosen(Collection<Member> members, int last) {
    Map<Integer, Integer> votes = new TreeMap<>();
    for (Member member : members) {
      if (!member.isClassic()) {
        votes.merge(Math.max(STICKY, member.row().getAssignor()), 1, Integer::sum);
      }
    }
    int best = votes.isEmpty() ? Math.max(STICKY, last) : 0;
    int most = 0;
    for (Map.Entry<Integer, Integer> vote : votes.entrySet()) {
      if (vote.getValue() > most) {
        best = vote.getKey();
        most = vote.getValue();
      }
    }
    return best;
  }

  static PartitionAssignor of(int number) {
    return switch (number) {
      case RANGE -> new RangeAssignor();
      case RACK_AWARE -> new StickyAssignor(true);
      default -> new StickyAssignor(false);
    };
  }
}
