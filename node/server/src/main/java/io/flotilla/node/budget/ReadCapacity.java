package io.flotilla.node.budget;

import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of one caller's large reads. All at once, they could overflow a pool. The
 * connection would then be closed before any of them has arrived, again and again. So a large read
 * needs a {@link Permit}. Each connection has its own instance. Thread-safe.
 *
 * <p>Two nodes that relay reads to each other could deadlock on one limit. So relayed batches have
 * their own. Its holders may wait for a served permit, whose holders wait only for their client.
 *
 * @param served for batches that are being decoded or sent
 * @param relayed for batches that other nodes have announced
 * @param ahead for what other nodes may send unannounced. Nothing waits here
 * @param arriving for large requests, until they are complete
 */
public record ReadCapacity(Limit served, Limit relayed, Limit ahead, Limit arriving) {

  private static final long OVERTAKEN_PER_STALL = 500;
  private static final long OVERTAKEN_MAX = 2_000;

  /** The capacity of a new caller. Each of its limits has this size. */
  public static ReadCapacity of(LongSupplier bytesMax) {
    Supplier<Limit> limit = () -> new Limit(new CallerQueue(bytesMax));
    return new ReadCapacity(limit.get(), limit.get(), limit.get(), limit.get());
  }

  /** The capacity for another connection of the same caller. */
  ReadCapacity newConnection() {
    return new ReadCapacity(
        new Limit(served.queue),
        new Limit(relayed.queue),
        new Limit(ahead.queue),
        new Limit(arriving.queue));
  }

  /**
   * Grants the permits of one connection, which gets at most half of the bytes. A read that exceeds
   * the limit is granted alone.
   *
   * <p>In the order of arrival, a fast reader would wait for all slow ones before each read. So a
   * limited number of later requests may overtake a reader that has stalled.
   */
  public static final class Limit {
    private final CallerQueue queue;
    private long connectionBytes;

    /**
     * The place of a request that gave up, for the connection's next one. Otherwise a reader that
     * polls would never reach the head of a slow queue.
     */
    private long keptPlace = Long.MAX_VALUE;

    private Limit(CallerQueue queue) {
      this.queue = queue;
    }

    /** Runs the signal when the permit is granted, which may be at once. It runs under a lock. */
    public Permit request(long bytes, Runnable signal) {
      return request(bytes, 0, signal);
    }

    /** Likewise, for a reader that has recently stalled this often. */
    public Permit request(long bytes, int stalls, Runnable signal) {
      synchronized (queue) {
        long number = queue.requests++;
        long place = Math.min(number, keptPlace);
        keptPlace = Long.MAX_VALUE;
        long rank = place + Math.min(stalls * OVERTAKEN_PER_STALL, OVERTAKEN_MAX);
        Permit permit = new Permit(this, bytes, rank, number, signal);
        queue.waiting.add(permit);
        queue.grant();
        return permit;
      }
    }

    /** A granted permit; null if the read would have to wait. */
    public @Nullable Permit tryAcquire(long bytes, int stalls) {
      synchronized (queue) {
        long place = keptPlace;
        Permit permit = request(bytes, stalls, () -> {});
        if (queue.waiting.remove(permit)) {
          keptPlace = place;
          return null;
        }
        return permit;
      }
    }

    /** Whether a permit other than these is waited for, on any connection of the caller. */
    public boolean othersWait(Set<Permit> own) {
      synchronized (queue) {
        return !own.containsAll(queue.waiting);
      }
    }
  }

  /** A request for bytes. Once granted, it keeps them until it is closed. */
  public static final class Permit {
    private final Limit limit;
    private final long bytes;
    private final long rank;
    private final long number;
    private final Runnable signal;
    private volatile boolean granted;

    private Permit(Limit limit, long bytes, long rank, long number, Runnable signal) {
      this.rank = rank;
      this.number = number;
      this.limit = limit;
      this.bytes = bytes;
      this.signal = signal;
    }

    public long bytes() {
      return bytes;
    }

    public boolean isGranted() {
      return granted;
    }

    public void close() {
      CallerQueue queue = limit.queue;
      synchronized (queue) {
        if (queue.waiting.remove(this)) {
          limit.keptPlace = Math.min(limit.keptPlace, rank);
        }
        if (granted) {
          granted = false;
          queue.grantedBytes -= bytes;
          limit.connectionBytes -= bytes;
        }
        queue.grant();
      }
    }

    private boolean fits(long used, long max) {
      return used == 0 || used + bytes <= max;
    }
  }

  /** What a caller's connections share. Its monitor guards it, its limits and their permits. */
  private static final class CallerQueue {
    final LongSupplier bytesMax;
    final Set<Permit> waiting =
        new TreeSet<>(
            Comparator.<Permit>comparingLong(one -> one.rank).thenComparingLong(one -> one.number));
    long requests;
    long grantedBytes;

    CallerQueue(LongSupplier bytesMax) {
      this.bytesMax = bytesMax;
    }

    void grant() {
      long max = bytesMax.getAsLong();
      Set<Limit> full = new HashSet<>();
      for (Iterator<Permit> permits = waiting.iterator(); permits.hasNext(); ) {
        Permit next = permits.next();
        if (full.contains(next.limit) || !next.fits(next.limit.connectionBytes, max / 2)) {
          full.add(next.limit);
        } else if (next.fits(grantedBytes, max)) {
          permits.remove();
          next.granted = true;
          grantedBytes += next.bytes;
          next.limit.connectionBytes += next.bytes;
          next.signal.run();
        } else {
          return;
        }
      }
    }
  }
}
