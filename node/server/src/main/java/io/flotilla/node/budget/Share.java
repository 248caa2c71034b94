package io.flotilla.node.budget;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A node in the tree of accounts. The root's children are callers, and the leaves are their
 * connections. Callers without a login have one more level between the two: the address. Memory and
 * CPU time are divided among the children at each level, so more connections or addresses gain
 * nothing. Holds only data.
 */
final class Share {

  /** The kind of a caller, which decides its limits. */
  enum Kind {
    ANONYMOUS,
    USER,
    UNLIMITED
  }

  final String name;
  final Kind kind;
  final @Nullable Share parent;

  /** The ancestor that is a child of the root, or this share itself. */
  final Share caller;

  /** Closes the connection of a leaf. */
  Runnable disconnect = () -> {};

  volatile boolean closed;

  /** Whether this leaf is a connection from another node. */
  volatile boolean fromNode;

  // Guarded by the Ledger. Children are ordered by age.
  final Map<Object, Share> children = new LinkedHashMap<>();
  final long[] held = new long[Pool.values().length];

  /** Set for a caller, once it has an account. */
  @Nullable ReadCapacity readCapacity;

  /** The part of {@link #held} that belongs to connections from other nodes. */
  final long[] heldByNodes = new long[Pool.values().length];

  /** No child holds more for clients. This spares most rejections a search of all connections. */
  final long[] childMax = new long[Pool.values().length];

  /** Heap that calls of this caller still hold although their connections are closed. */
  long orphanedBytes;

  /** When this leaf last took or released the heap for a large request; null if it never did. */
  @Nullable Long largeChangeNanos;

  /** The largest amount of heap that this leaf took at once, and may still hold. */
  long largestHeapAmount;

  // Guarded by the Scheduler.
  final Deque<Runnable> tasks = new ArrayDeque<>(2);
  final NavigableSet<Share> waiting =
      new TreeSet<>(
          Comparator.<Share>comparingLong(each -> each.virtualNanos)
              .thenComparingLong(each -> each.arrival));
  boolean queued;
  long arrival;
  long virtualNanos;

  /** The virtual time that the waiting children have reached. */
  long clockNanos;

  long spentNanos;

  /** How many tasks this leaf has queued so far. */
  long turns;

  /** Shared by all shares of one caller. */
  final CpuAllowance allowance;

  Share(String name, Kind kind, @Nullable Share parent, CpuAllowance allowance) {
    this.name = name;
    this.kind = kind;
    this.parent = parent;
    this.caller = parent == null || parent.parent == null ? this : parent.caller;
    this.allowance = allowance;
  }
}
