package io.flotilla.client.internal.group;

import io.flotilla.client.TopicPartition;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * A change of the assignment, for the listener. A partition that is lost before the listener is
 * called is removed from the change.
 *
 * @param kind what happened
 * @param owned the affected partitions
 * @param from for a reset: the offset that was deleted
 * @param to for a reset: the offset at which reading continues
 */
record AssignmentChange(Kind kind, Set<OwnedPartition> owned, long from, long to) {

  /** The type of change. */
  enum Kind {
    ASSIGNED,
    BEGINS,
    REVOKED,
    LOST,
    RESET
  }

  static AssignmentChange of(Kind kind, List<OwnedPartition> owned) {
    return new AssignmentChange(kind, new LinkedHashSet<>(owned), 0, 0);
  }

  static AssignmentChange reset(OwnedPartition owned, long from, long to) {
    return new AssignmentChange(Kind.RESET, new LinkedHashSet<>(List.of(owned)), from, to);
  }

  Set<TopicPartition> partitions() {
    Set<TopicPartition> partitions = new TreeSet<>();
    owned.forEach(each -> partitions.add(each.partition));
    return partitions;
  }
}
