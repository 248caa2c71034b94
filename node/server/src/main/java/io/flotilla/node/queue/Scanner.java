package io.flotilla.node.queue;

import io.flotilla.node.core.work.WorkChanges;
import io.flotilla.proto.state.v1.OffsetRange;
import io.flotilla.proto.types.v1.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Reads open events in the order of their offsets, and passes their keys to {@link KeyQueues}. It
 * begins at the group's first open event, and skips the settled ones. So an event becomes a head
 * only when the keys of all open events before it are known. Confined to the dispatcher.
 */
final class Scanner {
  /** Scanning stops at this many open events, or failing ones, of a group in a partition. */
  static final long OPEN_MAX = 10_000_000;

  static final int FAILING_MAX = 100_000;

  /** Found events are stored with the next command, or alone when there are this many. */
  private static final int UNSTORED_MAX = WorkChanges.FOUND_MAX / 8;

  private static final int REFILL_EVENTS = 1_000;
  private static final int CHECKED_MAX = 1_000;
  private static final long CHECK_MS_MIN = 10_000;

  private interface Visitor {
    void open(long offset, long key);
  }

  private final WorkLog log;
  private final EventCache events;
  private final KeyQueues keys;
  private final ReadyEvents ready;
  private final Leases leases;
  private final List<OffsetRange.Builder> found = new ArrayList<>();
  private int unstored;
  private int visited; // in this step
  private boolean refillsOn;
  private long cursor;
  private String limit = "";

  // The check for failing events that compaction has removed.
  private long checkFrom = KeyQueues.NONE;
  private long checkedRemovals = -1;
  private long checkedMs;
  private boolean hasParked; // since then; an event may have been removed while it had a lease

  Scanner(WorkLog log, EventCache events, KeyQueues keys, ReadyEvents ready, Leases leases) {
    this.log = log;
    this.events = events;
    this.keys = keys;
    this.ready = ready;
    this.leases = leases;
  }

  /** All open events below this offset were passed. */
  long cursor() {
    return cursor;
  }

  /** The limit at which scanning has stopped, in words; empty if none. */
  String limit() {
    return limit;
  }

  /** Reads until this many events are ready. It must precede the step's other changes. */
  void scan(int wanted, long end, WorkStep step) {
    visited = 0;
    cursor = Math.max(cursor, Math.max(step.row.getOffset(), step.logStart));
    keys.regrow();
    refill(step);
    refillsOn = visited >= UNSTORED_MAX || events.isStepFull();
    visited = 0; // Keys that are read again must not keep new ones waiting.
    events.beginScan(step.nowMs);
    limit = "";
    cursor =
        walk(
            cursor,
            end,
            offset -> ready.plain.size() < wanted && hasCapacity(offset, step),
            step,
            (offset, key) -> {
              if (offset >= step.work.getScannedOffset()) {
                found(offset);
              }
              if (!keys.isHead(offset) && keys.add(offset, key)) { // Leased ones are known.
                ready.add(offset, step);
              }
            });
  }

  private boolean hasCapacity(long offset, WorkStep step) {
    boolean isNew = offset >= step.work.getScannedOffset();
    if (isNew && step.work.getOpenEvents() + unstored >= OPEN_MAX) {
      limit = "the limit of " + OPEN_MAX + " open events that wait for their keys is reached";
    } else if (isNew && step.work.getFailingEvents() >= FAILING_MAX) {
      limit = "the limit of " + FAILING_MAX + " failing events is reached";
    } else if (!hasMemory()) {
      limit = "the leader has no more memory for keys that wait: it needs a larger heap";
    }
    return limit.isEmpty() && unstored < UNSTORED_MAX;
  }

  private boolean hasMemory() {
    while (!log.hasCapacityForKeys(keys.bytes())) {
      if (!keys.shrink()) {
        return false;
      }
    }
    return true;
  }

  private void found(long offset) {
    OffsetRange.Builder last = found.isEmpty() ? null : found.get(found.size() - 1);
    if (last != null && last.getFirstOffset() + last.getCount() == offset) {
      last.setCount(last.getCount() + 1);
    } else {
      found.add(OffsetRange.newBuilder().setFirstOffset(offset).setCount(1));
    }
    unstored++;
  }

  /** Reads events again, for keys that have overflowed. Only stored ones, which are marked open. */
  private void refill(WorkStep step) {
    long end = Math.min(cursor, Math.max(step.work.getScannedOffset(), step.logStart));
    for (long next = keys.refillFrom(); next != KeyQueues.NONE; next = keys.refillFrom()) {
      long from = next;
      var unused = hasMemory();
      int visitedMax = visited + REFILL_EVENTS;
      long reached =
          walk(
              Math.max(from, step.logStart),
              end,
              offset -> visited < visitedMax,
              step,
              (offset, key) -> {
                if (!keys.isHead(offset) && keys.refill(from, offset, key)) {
                  ready.add(offset, step);
                }
              });
      keys.refilled(from, reached);
      if (reached <= from) {
        return;
      }
    }
  }

  /** Visits open events. Returns the offset below which it has visited all. */
  private long walk(long from, long end, LongPredicate goesOn, WorkStep step, Visitor visitor) {
    long at = step.nextOpen(from);
    // The cache limits what a step decodes. A batch that is decoded is used to its end.
    while (at < end && !step.isFull() && visited < UNSTORED_MAX && goesOn.test(at)) {
      EventCache.Span span = events.at(at);
      if (span == null) {
        break;
      }
      visited++;
      long present = span.firstFrom(at);
      if (present == at) {
        Event event = step.work.getUnordered() ? null : span.outline(at);
        visitor.open(at, event == null ? Hashes.NO_KEY : Hashes.key(event));
      } else if (at < step.work.getScannedOffset() && !keys.isHead(at)) {
        step.removed(at);
      }
      at = step.nextOpen(at < step.work.getScannedOffset() ? at + 1 : Math.max(present, at + 1));
    }
    return Math.max(from, Math.min(at, end));
  }

  /** Whether the next step should follow at once, to read more. */
  boolean isStepFull() {
    return refillsOn || visited >= UNSTORED_MAX || events.isStepFull();
  }

  /** Settles failing events that compaction has removed. Otherwise their keys would still wait. */
  void checkFailing(long removals, WorkStep step) {
    if (checkedRemovals < 0 || step.work.getFailingEvents() == 0) {
      checkedRemovals = removals;
      checkedMs = step.nowMs - CHECK_MS_MIN;
    } else if ((removals != checkedRemovals || (hasParked && removals > 0))
        && checkFrom == KeyQueues.NONE
        && step.nowMs - checkedMs >= CHECK_MS_MIN) {
      checkedRemovals = removals;
      checkedMs = step.nowMs;
      checkFrom = 0;
      hasParked = false;
      events.clear();
    }
    if (checkFrom == KeyQueues.NONE) {
      return;
    }
    var failing = log.rows().failing(Math.max(checkFrom, step.logStart), CHECKED_MAX);
    for (long offset : failing.keySet()) {
      checkFrom = offset;
      if (keys.isHead(offset) && !leases.has(offset)) {
        EventCache.Span span = events.at(offset);
        if (span == null) {
          return;
        } else if (span.firstFrom(offset) != offset) {
          step.removed(offset);
          ready.settled(offset, step);
        }
      }
    }
    checkFrom = failing.size() < CHECKED_MAX ? KeyQueues.NONE : checkFrom + 1;
  }

  /** Whether found events must be stored before reading can go on. */
  boolean mustStore(WorkStep step) {
    long scanned = step.work.getScannedOffset();
    return unstored >= UNSTORED_MAX || (cursor > scanned && keys.refillFrom() >= scanned);
  }

  /** Adds the found events to the step's command, which will be proposed. */
  void store(WorkStep step) {
    found.forEach(step.command::addFound);
    step.command.setScannedOffset(Math.max(cursor, step.work.getScannedOffset()));
    found.clear();
    unstored = 0;
    hasParked |=
        step.command.getFailedList().stream().anyMatch(one -> one.getAttempts().getParked());
  }
}
