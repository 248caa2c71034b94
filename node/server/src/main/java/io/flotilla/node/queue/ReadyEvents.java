package io.flotilla.node.queue;

import io.flotilla.proto.state.v1.Attempts;
import io.flotilla.proto.state.v1.Lease;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeSet;

/**
 * Sorts the heads of {@link KeyQueues} by what they wait for. The sets hold offsets, so the oldest
 * event is leased first. Confined to the dispatcher.
 */
final class ReadyEvents {
  /** After this many lost leases, an event may be what crashes its workers. */
  static final int LOSSES_BEFORE_EXCLUSIVE = 2;

  private record Due(long unixMs, long offset) {}

  /** For any worker. */
  final NavigableSet<Long> plain = new TreeSet<>();

  /** For a worker that has nothing else. */
  final NavigableSet<Long> exclusive = new TreeSet<>();

  /** For a worker with a dead-letter topic. */
  final NavigableSet<Long> deadLetters = new TreeSet<>();

  private final KeyQueues keys;
  private final NavigableSet<Long> unparked = new TreeSet<>(); // also leased and waiting ones
  private final PriorityQueue<Due> backoffs =
      new PriorityQueue<>(Comparator.comparingLong(Due::unixMs).thenComparingLong(Due::offset));

  ReadyEvents(KeyQueues keys) {
    this.keys = keys;
  }

  /** Adds a head that has no lease. If retention has removed it, its key's next one follows. */
  void add(long head, WorkStep step) {
    long offset = head;
    while (offset != KeyQueues.NONE && offset < step.logStart) {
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
      (attempts.getLosses() < LOSSES_BEFORE_EXCLUSIVE ? plain : exclusive).add(offset);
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

  private long forget(long head) {
    plain.remove(head);
    exclusive.remove(head);
    deadLetters.remove(head);
    unparked.remove(head);
    return keys.remove(head);
  }

  /** Adds the heads whose backoff is over. */
  void addDue(WorkStep step) {
    while (nextDueUnixMs() <= step.unixMs) {
      long offset = backoffs.remove().offset();
      if (keys.isHead(offset)) {
        add(offset, step);
      }
    }
  }

  long nextDueUnixMs() {
    return backoffs.isEmpty() ? Long.MAX_VALUE : backoffs.element().unixMs();
  }

  /** The first head that is not parked; Long.MAX_VALUE if there is none. */
  long firstUnparked() {
    return unparked.isEmpty() ? Long.MAX_VALUE : unparked.first();
  }

  /** The first event of a set that a worker may get; {@link KeyQueues#NONE} if there is none. */
  long first(NavigableSet<Long> set, Set<Long> excludedKeys) {
    for (long offset : set) {
      if (excludedKeys.isEmpty() || !excludedKeys.contains(keys.keyOf(offset))) {
        return offset;
      }
    }
    return KeyQueues.NONE;
  }
}
