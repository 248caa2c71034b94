package io.flotilla.client.internal.group;

import io.flotilla.client.TopicPartition;
import io.flotilla.client.internal.read.Fetcher;
import io.flotilla.proto.v1.AssignedPartition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The partitions assigned to a member, and the changes of which its listener has to be notified. If
 * a partition is lost before the listener was notified of its assignment, both notifications are
 * dropped. This also limits the number of pending changes. Guarded by the {@link Fetcher}'s
 * monitor.
 */
final class Assignment {

  private final Fetcher fetcher;
  private final boolean noListener;
  private final Map<TopicPartition, OwnedPartition> owned = new TreeMap<>();
  private final Map<TopicPartition, Long> released = new HashMap<>(); // to the generation
  private final ArrayDeque<AssignmentChange> changes = new ArrayDeque<>();
  private boolean muted;

  /**
   * @param noListener true: a revoked partition without uncommitted events is released immediately
   */
  Assignment(Fetcher fetcher, boolean noListener) {
    this.fetcher = fetcher;
    this.noListener = noListener;
  }

  Collection<OwnedPartition> all() {
    return owned.values();
  }

  @Nullable OwnedPartition get(TopicPartition partition) {
    return owned.get(partition);
  }

  boolean has(OwnedPartition one) {
    return owned.get(one.partition) == one;
  }

  /**
   * Adds partitions that the cluster has assigned.
   *
   * @param all true: this is the member's full assignment, so other partitions are lost
   * @return partitions that were already released, but that the cluster still lists
   */
  List<io.flotilla.proto.v1.TopicPartition> assigned(List<AssignedPartition> some, boolean all) {
    List<OwnedPartition> added = new ArrayList<>();
    List<io.flotilla.proto.v1.TopicPartition> releasedBefore = new ArrayList<>();
    Set<TopicPartition> named = new HashSet<>();
    for (AssignedPartition assigned : some) {
      OwnedPartition next = new OwnedPartition(assigned);
      named.add(next.partition);
      OwnedPartition old = owned.get(next.partition);
      Long releasedGeneration = released.get(next.partition);
      if (old != null && old.matches(assigned)) {
        continue;
      }
      if (all && releasedGeneration != null && releasedGeneration == next.generation) {
        releasedBefore.add(next.wire());
        continue;
      }
      if (old != null) {
        lose(List.of(old));
      }
      added.add(next);
    }
    if (all) {
      lose(owned.values().stream().filter(each -> !named.contains(each.partition)).toList());
    }
    add(added);
    some.stream().filter(AssignedPartition::hasReset).forEach(this::reset);
    return releasedBefore;
  }

  private void add(List<OwnedPartition> added) {
    for (OwnedPartition each : added) {
      owned.put(each.partition, each);
      released.remove(each.partition);
    }
    addChange(AssignmentChange.of(AssignmentChange.Kind.ASSIGNED, added));
    addChange(
        AssignmentChange.of(
            AssignmentChange.Kind.BEGINS, added.stream().filter(each -> each.begins).toList()));
    fetcher.add(added.stream().map(each -> each.reader).toList());
  }

  private void reset(AssignedPartition assigned) {
    OwnedPartition one =
        owned.get(new TopicPartition(assigned.getTopic(), assigned.getPartition()));
    if (one != null && !one.announced && one.matches(assigned)) {
      reset(one, assigned.getReset().getFromOffset(), assigned.getReset().getToOffset());
    }
  }

  void reset(OwnedPartition one, long from, long to) {
    addChange(AssignmentChange.reset(one, from, to));
  }

  /** Stops reading revoked partitions. Returns those that can be released without the listener. */
  List<io.flotilla.proto.v1.TopicPartition> revoked(
      List<io.flotilla.proto.v1.TopicPartition> some) {
    List<io.flotilla.proto.v1.TopicPartition> gone = new ArrayList<>();
    List<OwnedPartition> kept = new ArrayList<>();
    for (io.flotilla.proto.v1.TopicPartition each : some) {
      OwnedPartition one = owned.get(new TopicPartition(each.getTopic(), each.getPartition()));
      if (one == null) {
        gone.add(each);
      } else if (!one.revoked) {
        one.revoked = true;
        fetcher.remove(one.reader);
        if (!one.announced || (noListener && !one.hasUncommitted())) {
          remove(one);
          released.put(one.partition, one.generation);
          gone.add(each);
        } else {
          kept.add(one);
        }
      }
    }
    addChange(AssignmentChange.of(AssignmentChange.Kind.REVOKED, kept));
    return gone;
  }

  /** Releases partitions after the listener was notified. Returns those that were not lost. */
  List<io.flotilla.proto.v1.TopicPartition> release(Collection<OwnedPartition> some) {
    List<OwnedPartition> gone = some.stream().filter(this::has).toList();
    for (OwnedPartition one : gone) {
      remove(one);
      released.put(one.partition, one.generation);
    }
    return gone.stream().map(OwnedPartition::wire).toList();
  }

  void lost(List<io.flotilla.proto.v1.TopicPartition> some) {
    List<OwnedPartition> gone = new ArrayList<>();
    for (io.flotilla.proto.v1.TopicPartition each : some) {
      TopicPartition partition = new TopicPartition(each.getTopic(), each.getPartition());
      OwnedPartition one = owned.get(partition);
      if (one != null) {
        gone.add(one);
      }
      released.remove(partition);
    }
    lose(gone);
  }

  void loseAll() {
    lose(List.copyOf(owned.values()));
    released.clear();
  }

  private void lose(List<OwnedPartition> gone) {
    for (OwnedPartition one : gone) {
      remove(one);
    }
    addChange(
        AssignmentChange.of(
            AssignmentChange.Kind.LOST, gone.stream().filter(each -> each.announced).toList()));
  }

  private void remove(OwnedPartition one) {
    owned.remove(one.partition, one);
    fetcher.remove(one.reader);
    changes.forEach(change -> change.owned().remove(one));
    changes.removeIf(change -> change.owned().isEmpty());
  }

  private void addChange(AssignmentChange change) {
    if (!change.owned().isEmpty()) {
      changes.addLast(change);
    }
  }

  /** Stops all listener calls, because the consumer is closed. */
  void muteListener() {
    muted = true;
  }

  boolean hasChanges() {
    return !changes.isEmpty();
  }

  /** Returns the next change for the listener, and marks it as announced. */
  @Nullable AssignmentChange nextChange() {
    AssignmentChange change = muted ? null : changes.pollFirst();
    if (change != null && change.kind() == AssignmentChange.Kind.ASSIGNED) {
      change.owned().forEach(each -> each.announced = true);
    }
    return change;
  }

  /** Lost partitions with uncommitted events of which the listener was not notified yet. */
  List<TopicPartition> unannouncedLosses() {
    return changes.stream()
        .filter(change -> change.kind() == AssignmentChange.Kind.LOST)
        .flatMap(change -> change.owned().stream())
        .filter(OwnedPartition::hasUncommitted)
        .map(each -> each.partition)
        .toList();
  }
}
