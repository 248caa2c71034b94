package io.flotilla.node.core.group;

import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A member's names and patterns. Remembers in two bits whether they match a topic, because each
 * change of the group asks again while other groups wait. Confined to the apply thread.
 */
final class WantedTopics {
  private final List<TopicPattern> patterns;
  private final BitSet bits = new BitSet(); // for each topic: is known, matches
  private Map<String, Integer> positions = new HashMap<>(); // of the bits, by topic

  WantedTopics(List<String> namesAndPatterns) {
    patterns = namesAndPatterns.stream().map(TopicPattern::new).toList();
  }

  /** Gives a group's members one map of positions; a new one if most of its topics are gone. */
  @SuppressWarnings("ReferenceEquality") // The bits belong to one instance.
  static void sharePositions(Collection<Member> members, int topics) {
    Map<String, Integer> shared =
        members.stream()
            .map(member -> member.wanted.positions)
            .max(Comparator.comparingInt(Map::size))
            .filter(largest -> largest.size() <= 2 * topics)
            .orElseGet(HashMap::new);
    for (Member member : members) {
      if (member.wanted.positions != shared) {
        member.wanted.positions = shared;
        member.wanted.bits.clear();
      }
    }
  }

  boolean contains(String topic) {
    int at = positions.computeIfAbsent(topic, any -> 2 * positions.size());
    if (!bits.get(at)) {
      bits.set(at);
      bits.set(at + 1, patterns.stream().anyMatch(pattern -> pattern.matches(topic)));
    }
    return bits.get(at + 1);
  }
}
