package io.flotilla.node.budget;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * The amount that one call or connection has reserved in a {@link Pool}. Closing it releases that
 * amount. Thread-safe.
 */
public final class Holding implements AutoCloseable {

  private final Ledger ledger;
  private final Pool pool;

  @GuardedBy("ledger")
  private Share leaf;

  @GuardedBy("ledger")
  private long amount;

  @GuardedBy("ledger")
  private boolean closed;

  @GuardedBy("ledger")
  private @Nullable Holding part;

  Holding(Ledger ledger, Share leaf, Pool pool) {
    this.ledger = ledger;
    this.leaf = leaf;
    this.pool = pool;
  }

  /** Charges an amount before it is allocated. If this returns false, reject the request. */
  public boolean tryAdd(long more) {
    return tryAdd(more, true);
  }

  /** Names a pool that is a part of this one, for {@link #tryAddWithPart}. Call it once at most. */
  public void limitBy(Pool within) {
    synchronized (ledger) {
      part = new Holding(ledger, leaf, within);
    }
  }

  /**
   * Like {@link #tryAdd}, and also charges the pool of {@link #limitBy}, if any, until this holding
   * is closed. There it takes no capacity from its own caller.
   */
  public boolean tryAddWithPart(long more) {
    synchronized (ledger) {
      if (part != null && !part.tryAdd(more, false)) {
        return false;
      }
      boolean added = tryAdd(more);
      if (part != null && !added) {
        part.add(-more);
      }
      return added;
    }
  }

  /**
   * Like {@link #tryAdd}, for work that grows in steps and ends if one is rejected. It takes no
   * capacity from its own caller, and a rejection releases everything at once. So of several such
   * works, the last one gets all the capacity.
   */
  public boolean addOrClose(long more) {
    synchronized (ledger) {
      if (!tryAdd(more, false)) {
        close();
      }
      return !closed;
    }
  }

  /**
   * Changes the amount of a cache, also in the pool of {@link #limitBy}. It grows only while most
   * of each pool stays free, so it takes nothing that a request needs.
   */
  public boolean tryResize(long total) {
    synchronized (ledger) {
      long more = total - amount;
      if ((more > 0 && !ledger.isMostlyFree(leaf, pool, more))
          || (part != null && !part.tryResize(total))) {
        return false;
      }
      add(more);
      return !closed;
    }
  }

  private boolean tryAdd(long more, boolean evictsOwn) {
    synchronized (ledger) {
      boolean added = !closed && ledger.tryAdd(leaf, pool, more, evictsOwn);
      amount += added ? more : 0;
      return added;
    }
  }

  /**
   * Charges an amount that cannot be rejected, or releases a negative one. If the pool is then over
   * its limit, the largest holder loses a connection.
   */
  public void add(long more) {
    if (more == 0) {
      return;
    }
    synchronized (ledger) {
      if (!closed) {
        amount += more;
        ledger.add(leaf, pool, more);
      }
    }
  }

  /** Charges another account from now on, also for what is held already. */
  public void moveTo(Account account) {
    synchronized (ledger) {
      ledger.add(leaf, pool, -amount);
      leaf = account.leaf;
      ledger.add(leaf, pool, amount);
    }
  }

  /** Releases everything. Later changes do nothing. */
  @Override
  public void close() {
    synchronized (ledger) {
      add(-amount);
      closed = true;
      if (part != null) {
        part.close();
      }
    }
  }
}
