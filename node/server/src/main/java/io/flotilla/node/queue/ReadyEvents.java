package io.flotilla.node.queue;

import io.flotilla.proto.state.v1.Attempts;
import io.flotilla.proto.state.v1.Lease;
import java.util.Comparator;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Sorts the heads of {@link KeyQueues} by what they wait for. The sets hold offsets, so the oldest
 * event is leased first. Confined to the dispatcher.
 */
final class ReadyEvents {

  private record Due(long unixMs, long offset) {}

  /** For any worker. */
  final NavigableSet<Long> plain = new TreeSet<>();

  /** By their points, the most first. See {@link Suspects}. */
  final NavigableMap<Integer, NavigableSet<Long>> suspects =
      new TreeMap<>(Comparator.reverseOrder());

  /** For a worker with a dead-letter topic. */
  final NavigableSet<Long> deadLetters = new TreeSet<>();

  /** Events that a late ack has settled while they waited behind a reopened one of their key. */
  final Set<Long> settledInQueue = new HashSet<>();

  private final KeyQueues keys;
  private final NavigableSet<Long> unparked = new TreeSet<>(); // also leased and waiting ones
  private final NavigableSet<Due> backoffs =
      new TreeSet<>(Comparator.comparingLong(Due::unixMs).thenComparingLong(Due::offset));

  ReadyEvents(KeyQueues keys) {
    this.keys = keys;
  }

  /** Adds a head that has no lease. If retention has removed it, its key's next one follows. */
  void add(long head, WorkStep step) {
    long offset = head;
    while (offset != KeyQueues.NONE && (settledInQueue.remove(offset) || offset < step.logStart)) {
      offset = forget(offset);
    }
    if (offset == KeyQueues.NONE) {
      return;
    }
    Attempts attempts = step.attempts(offset);
    var unused = attempts.getParked() ? unparked.remove(offset) : unparked.add(offset);

    if (attempts.getDueUnixMs() > step.unixMs) {
      backoffs.add(new Due(attempts.getDueUnixMs(), offset));
    } else if (attempts.getDeadLetter()) {
      deadLetters.add(offset);
    } else if (!attempts.getParked()) {
      int points = Suspects.points(attempts);
      (points == 0 ? plain : suspects.computeIfAbsent(points, any -> new TreeSet<>())).add(offset);
    }
  }

  /** Adds a head that was leased under an earlier dispatcher. */
  void addLeased(Lease lease) {
    if (!lease.getDeadLetter()) {
      unparked.add(lease.getOffset());
    }
  }

  /** Removes a head that is settled, and adds its key's next one. */
  void settled(long head, WorkStep step) {
    add(forget(head), step);
  }

  /** A head no longer waits, because of a late answer. */
  void withdraw(long head, Attempts attempts) {
    backoffs.remove(new Due(attempts.getDueUnixMs(), head));
    withdraw(head);
  }

  private void withdraw(long head) {
    plain.remove(head);
    suspects.values().forEach(some -> some.remove(head));
    deadLetters.remove(head);
  }

  private long forget(long head) {
    withdraw(head);
    unparked.remove(head);
    return keys.remove(head);
  }

  /** Adds the heads whose backoff is over. */
  void addDue(WorkStep step) {
    while (nextDueUnixMs() <= step.unixMs) {
      long offset = Objects.requireNonNull(backoffs.pollFirst()).offset();
      if (keys.isHead(offset)) {
        add(offset, step);
      }
    }
  }

  long nextDueUnixMs() {
    return backoffs.isEmpty() ? Long.MAX_VALUE : backoffs.first().unixMs();
  }

  /** The first head that is not parked; Long.MAX_VALUE if there is none. */
  long firstUnparked() {
    return unparked.isEmpty() ? Long.MAX_VALUE : unparked.first();
  }

  /** How many heads can be leased. */
  int count() {
    return plain.size() + deadLetters.size() + suspects.values().stream().mapToInt(Set::size).sum();
  }

  /** The fewest points of a suspect; 0 if there is none. */
  int fewestPoints() {
    suspects.values().removeIf(Set::isEmpty);
    return suspects.isEmpty() ? 0 : suspects.lastKey();
  }
}
