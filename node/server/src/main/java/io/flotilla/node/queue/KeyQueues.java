package io.flotilla.node.queue;

import static java.util.Objects.requireNonNull;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * The open events that scanning has passed, by key. A key's first one is its head, and only heads
 * are leased. An event without a key is always a head. A key with a long backlog overflows: it
 * keeps only its next events, and the offset from which the log is read again for more. When memory
 * is short, all queues are made shorter. Confined to the dispatcher.
 */
final class KeyQueues {
  static final long NONE = -1;

  /** The most events that wait in memory behind a head. */
  private static final int QUEUED_MAX = 100;

  private static final int SHRINK_FACTOR = 4;

  // Estimated heap. A head is also in the sets of ReadyEvents, or has a lease.
  static final long HEAD_BYTES = 500;
  private static final long QUEUED_BYTES = 32;

  private static final class Key {
    final long hash;
    Deque<Long> queued = new ArrayDeque<>(0);
    boolean hasHead;

    /** If it has overflowed: its events from this offset on are not known. */
    long readFrom = NONE;

    /** Its last event that scanning has passed. */
    long last;

    Key(long hash) {
      this.hash = hash;
    }
  }

  private final Map<Long, Key> keys = new HashMap<>();
  private final NavigableMap<Long, Long> heads = new TreeMap<>(); // offset → key
  private final Set<Key> overflowed = new LinkedHashSet<>();
  private final Set<Key> starved = new LinkedHashSet<>(); // overflowed, with nothing queued
  private long queuedEvents;
  private int queuedMax = QUEUED_MAX;
  private int keysWhenShrunk;

  long bytes() {
    return (heads.size() + starved.size()) * HEAD_BYTES + queuedEvents * QUEUED_BYTES;
  }

  boolean isHead(long offset) {
    return heads.containsKey(offset);
  }

  long keyOf(long head) {
    return requireNonNull(heads.get(head));
  }

  List<Long> headsBelow(long offset) {
    return List.copyOf(heads.headMap(offset).keySet());
  }

  /** Adds the next open event. Returns whether it is a head. */
  boolean add(long offset, long hash) {
    if (hash == Hashes.NO_KEY) {
      heads.put(offset, hash);
      return true;
    }
    Key key = keys.computeIfAbsent(hash, Key::new);
    key.last = offset;
    if (key.readFrom == NONE && key.queued.size() >= queuedMax) {
      key.readFrom = offset;
      overflowed.add(key);
    }
    return key.readFrom == NONE && push(key, offset);
  }

  private boolean push(Key key, long offset) {
    if (key.hasHead) {
      key.queued.add(offset);
      queuedEvents++;
      starved.remove(key);
      return false;
    }
    key.hasHead = true;
    heads.put(offset, key.hash);
    return true;
  }

  /** Shortens the queues, to make room for more keys. Returns false if they cannot be shorter. */
  boolean shrink() {
    if (queuedMax == 1) {
      return false;
    }
    queuedMax = Math.max(1, queuedMax / SHRINK_FACTOR);
    keysWhenShrunk = keys.size();
    for (Key key : keys.values()) {
      for (; key.queued.size() > queuedMax; queuedEvents--) {
        key.readFrom = key.queued.removeLast();
        overflowed.add(key);
      }
      key.queued = new ArrayDeque<>(key.queued);
    }
    return true;
  }

  /** Undoes that when most keys are gone. It must not happen while a range is read again. */
  void regrow() {
    queuedMax = keys.size() <= keysWhenShrunk / SHRINK_FACTOR ? QUEUED_MAX : queuedMax;
  }

  /** Removes a head that is settled. Returns its key's next head, or {@link #NONE}. */
  long remove(long head) {
    Key key = keys.get(requireNonNull(heads.remove(head)));
    if (key == null) {
      return NONE;
    }
    Long next = key.queued.poll();
    if (next == null) {
      key.hasHead = false;
    } else {
      queuedEvents--;
      heads.put(next, key.hash);
    }
    if (key.readFrom != NONE && key.queued.isEmpty()) {
      starved.add(key);
    }
    forgetIfEmpty(key);
    return next == null ? NONE : next;
  }

  private void forgetIfEmpty(Key key) {
    if (!key.hasHead && key.readFrom == NONE) {
      keys.remove(key.hash);
    }
  }

  /** Where the log must be read again, for a key that has run out of events; or {@link #NONE}. */
  long refillFrom() {
    return starved.stream().mapToLong(key -> key.readFrom).min().orElse(NONE);
  }

  /**
   * Passes an open event of a range that is read again. All keys that continue in that range share
   * the read. Returns whether the event has become a head.
   */
  boolean refill(long from, long offset, long hash) {
    Key key = keys.get(hash);
    if (key == null || !continues(key, from, offset + 1)) {
      return false;
    }
    key.readFrom = offset + 1;
    return push(key, offset);
  }

  /** All open events of the range were passed. */
  void refilled(long from, long end) {
    for (Iterator<Key> all = overflowed.iterator(); all.hasNext(); ) {
      Key key = all.next();
      if (continues(key, from, end)) {
        key.readFrom = end;
      }
      if (key.readFrom > key.last) {
        key.readFrom = NONE;
        all.remove();
        starved.remove(key);
        forgetIfEmpty(key);
      }
    }
  }

  private boolean continues(Key key, long from, long end) {
    return key.readFrom >= from && key.readFrom < end && key.queued.size() < queuedMax;
  }
}
