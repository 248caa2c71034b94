package io.flotilla.node.budget;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.batch.BatchLimits;
import io.flotilla.node.model.Time;
import java.util.Collections;
import java.util.Comparator;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Counts what each share holds. Anybody may use what is free. When a pool is full, the caller that
 * holds the most loses its largest connection. A caller that asks for more is rejected instead,
 * unless another holds over twice as much. A caller's large request spares its own connections
 * while they are moderately busy: their requests end soon, and would only be sent again.
 *
 * <p>Connections from other nodes carry the calls of many clients. One is closed only if a pool is
 * over its limit, and they hold nearly all of it. Thread-safe; its monitor also guards the
 * holdings.
 */
@SuppressWarnings("EnumOrdinal") // Arrays, since an EnumMap would box each sum.
final class Ledger {

  /** Larger requests leave small ones a quarter of what idle streams do not hold. */
  private static final long SMALL_BYTES_MAX = 16 << 10;

  /** Callers without a login share this part of the memory: one eighth. */
  private static final int ANONYMOUS_DIVISOR = 8;

  /** A connection that has begun or ended no large request for this long counts as stalled. */
  private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A large event takes four times its size on its way to the log, and its call some more. */
  private static final int COPIES_MAX = 5;

  private final Time time;
  private final Share root;
  private final long bytesMax;
  private final int connectionsMax;
  private final BiConsumer<Share, Pool> evicted;

  @GuardedBy("this")
  private final long[] rejections = new long[Pool.values().length];

  volatile LongSupplier bufferBytesMax;

  /**
   * @param evicted called under the monitor for each leaf that was closed to make room
   */
  Ledger(
      Share root, long bytesMax, int connectionsMax, Time time, BiConsumer<Share, Pool> evicted) {
    this.time = time;
    this.root = root;
    this.bytesMax = bytesMax;
    this.bufferBytesMax = () -> bytesMax;
    this.connectionsMax = connectionsMax;
    this.evicted = evicted;
  }

  long limit(Pool pool) {
    return switch (pool) {
      case HEAP -> bytesMax;
      case BUFFERS -> bufferBytesMax.getAsLong();
      case STREAMS -> bytesMax / 4 * 3;
      case FORWARDS -> (bytesMax - held(root, Pool.STREAMS)) / 2;
      case CONNECTIONS -> connectionsMax;
      case NEW_CONNECTIONS -> Long.MAX_VALUE; // Each port has its own limit.
    };
  }

  /** The capacity for large reads of one more connection of the caller. */
  synchronized ReadCapacity readCapacity(Share caller) {
    if (caller.readCapacity == null) {
      caller.readCapacity =
          ReadCapacity.of(() -> Math.min(left(caller, Pool.HEAP), left(caller, Pool.BUFFERS)) / 4);
    }
    return caller.readCapacity.newConnection();
  }

  /** What the other callers leave of the pool. */
  private synchronized long left(Share caller, Pool pool) {
    return limit(pool) - held(root, pool) + held(caller, pool);
  }

  synchronized long held(Share share, Pool pool) {
    return share.held[pool.ordinal()];
  }

  /**
   * Whether three quarters of the pool would be free with this much more. A user's own part counts
   * twice, so that some is left for others.
   */
  synchronized boolean isMostlyFree(Share leaf, Pool pool, long more) {
    long own = leaf.kind == Share.Kind.UNLIMITED ? 0 : held(leaf.caller, pool) + more;
    return held(root, pool) + more + own <= limit(pool) / 4;
  }

  synchronized long rejections(Pool pool) {
    return rejections[pool.ordinal()];
  }

  /**
   * Adds the amount if there is room, or if room can be taken from a much larger holder.
   *
   * @param own whether that holder may belong to the same caller
   */
  synchronized boolean tryAdd(Share leaf, Pool pool, long amount, boolean own) {
    boolean large = amount > SMALL_BYTES_MAX;
    long idle = pool == Pool.FORWARDS ? 0 : held(root, Pool.STREAMS);
    long limit = limit(pool) - (large ? (limit(pool) - idle) / 4 : 0);
    if (amount > BatchLimits.LARGE_BYTES) {
      // It may take half of that quarter. In a busy pool, it would otherwise never find a gap.
      limit += Math.min(amount - BatchLimits.LARGE_BYTES, (bytesMax - idle) / 8);
    }
    boolean fits = !leaf.closed && leaf.caller.orphanedBytes <= (large ? bytesMax / 4 : bytesMax);
    while (fits) {
      Share full = full(leaf, pool, amount, limit);
      if (full == null) {
        count(leaf, pool, amount);
        return true;
      }
      Share larger = muchLarger(full, leaf, pool, amount);
      if (larger != null && larger.caller.equals(leaf.caller)) {
        larger =
            !own
                ? null
                : large && isModeratelyBusy(larger) ? stalledSibling(leaf, pool, amount) : larger;
      }
      fits = larger != null && evict(larger, pool);
    }
    rejections[pool.ordinal()]++;
    return false;
  }

  /** Like {@link #muchLarger}, among the caller's connections whose large requests have stalled. */
  private @Nullable Share stalledSibling(Share leaf, Pool pool, long amount) {
    ToLongFunction<Share> stalled =
        one ->
            one.largeChangeNanos == null || isModeratelyBusy(one)
                ? 0
                : ofClients(pool).applyAsLong(one);
    Share largest = largestChild(Objects.requireNonNull(leaf.parent), stalled);
    return stalled.applyAsLong(largest) > 2 * (held(leaf, pool) + amount) ? largest : null;
  }

  /** One request with a large event is moderate, even if it takes over half of a small pool. */
  private boolean isModeratelyBusy(Share connection) {
    long largest = connection.largestHeapAmount;
    long oneRequest = largest > BatchLimits.LARGE_BYTES ? COPIES_MAX * largest : 0;
    return connection.largeChangeNanos != null
        && time.nanos() - connection.largeChangeNanos < STALLED_NANOS
        && held(connection, Pool.HEAP) <= Math.max(bytesMax / 2, oneRequest);
  }

  /**
   * Adds what is held already, or releases a negative amount. May close any leaf, also this one.
   */
  synchronized void add(Share leaf, Pool pool, long amount) {
    if (leaf.closed) {
      leaf.caller.orphanedBytes += pool == Pool.HEAP ? amount : 0;
      return;
    }
    count(leaf, pool, amount);
    Share full = amount > 0 ? full(leaf, pool, 0, limit(pool)) : null;
    while (full != null && evict(full, pool, blamed(full, pool))) {
      full = full(leaf, pool, 0, limit(pool));
    }
  }

  synchronized void markFromNode(Share leaf) {
    for (Pool pool : Pool.values()) {
      long unmarked = ofClients(pool).applyAsLong(leaf);
      for (Share each = leaf; each != null; each = each.parent) {
        each.heldByNodes[pool.ordinal()] += unmarked;
      }
    }
    leaf.fromNode = true;
  }

  /** What counts when a share is over its limit. */
  private ToLongFunction<Share> blamed(Share full, Pool pool) {
    ToLongFunction<Share> ofNodes = each -> each.heldByNodes[pool.ordinal()];
    return ofNodes.applyAsLong(full) > limit(pool) / 8 * 7 ? ofNodes : ofClients(pool);
  }

  private static ToLongFunction<Share> ofClients(Pool pool) {
    return each -> each.held[pool.ordinal()] - each.heldByNodes[pool.ordinal()];
  }

  /** The ancestor that has no room for the amount; null if all have. */
  private @Nullable Share full(Share leaf, Pool pool, long amount, long limit) {
    if (leaf.kind == Share.Kind.ANONYMOUS
        && leaf.caller.held[pool.ordinal()] + amount > limit / ANONYMOUS_DIVISOR) {
      return leaf.caller;
    }
    return root.held[pool.ordinal()] + amount > limit ? root : null;
  }

  /** The highest sibling of the share or its ancestors that would still hold over twice as much. */
  private static @Nullable Share muchLarger(Share top, Share share, Pool pool, long amount) {
    if (share.equals(top) || share.parent == null) {
      return null;
    }
    Share higher = muchLarger(top, share.parent, pool, amount);
    if (higher != null) {
      return higher;
    }
    long twice = 2 * (share.held[pool.ordinal()] + amount);
    long[] childMax = share.parent.childMax;
    if (childMax[pool.ordinal()] <= twice) {
      return null;
    }
    Share largest = largestChild(share.parent, ofClients(pool));
    childMax[pool.ordinal()] = ofClients(pool).applyAsLong(largest);
    return childMax[pool.ordinal()] > twice ? largest : null;
  }

  /** Of equal children, returns the oldest. */
  private static Share largestChild(Share parent, ToLongFunction<Share> size) {
    return Collections.max(parent.children.values(), Comparator.comparingLong(size));
  }

  /** Closes the client that holds the most within the share. False if none holds anything. */
  synchronized boolean evict(Share within, Pool pool) {
    return evict(within, pool, ofClients(pool));
  }

  private boolean evict(Share within, Pool pool, ToLongFunction<Share> size) {
    if (size.applyAsLong(within) <= 0) {
      return false;
    }
    Share leaf = within;
    while (!leaf.children.isEmpty()) {
      leaf = largestChild(leaf, size);
    }
    close(leaf);
    evicted.accept(leaf, pool);
    return true;
  }

  synchronized void renew(Share leaf) {
    Share parent = Objects.requireNonNull(leaf.parent);
    if (parent.children.remove(leaf) != null) {
      parent.children.put(leaf, leaf);
    }
  }

  synchronized void close(Share leaf) {
    if (leaf.closed) {
      return;
    }
    leaf.closed = true;
    leaf.caller.orphanedBytes += leaf.held[Pool.HEAP.ordinal()];
    for (Pool pool : Pool.values()) {
      count(leaf, pool, -leaf.held[pool.ordinal()]);
    }
    Share parent = Objects.requireNonNull(leaf.parent);
    parent.children.remove(leaf);
    if (parent.children.isEmpty() && !parent.equals(leaf.caller)) {
      leaf.caller.children.remove(parent.name);
    }
  }

  private void count(Share leaf, Pool pool, long amount) {
    if (pool == Pool.HEAP && Math.abs(amount) > SMALL_BYTES_MAX) {
      leaf.largeChangeNanos = time.nanos();
    }
    int i = pool.ordinal();
    long child = 0;
    for (Share each = leaf; each != null; each = each.parent) {
      each.held[i] += amount;
      each.heldByNodes[i] += leaf.fromNode ? amount : 0;
      each.childMax[i] = Math.max(each.childMax[i], child);
      child = each.held[i] - each.heldByNodes[i];
    }
    if (pool == Pool.HEAP) {
      leaf.largestHeapAmount = Math.min(Math.max(leaf.largestHeapAmount, amount), leaf.held[i]);
    }
  }
}
