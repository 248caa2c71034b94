package io.flotilla.node.budget;

import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The account of one caller on one connection. All accounts of a caller share its limits. Close it
 * with the connection. Thread-safe.
 */
public final class Account implements Executor, AutoCloseable {

  final Share leaf;
  private final Ledger ledger;
  private final Scheduler scheduler;
  private final ReadCapacity readCapacity;

  Account(Share leaf, Ledger ledger, Scheduler scheduler) {
    this.leaf = leaf;
    this.ledger = ledger;
    this.scheduler = scheduler;
    this.readCapacity = ledger.readCapacity(leaf.caller);
  }

  /** A new, empty holding. */
  public Holding hold(Pool pool) {
    return new Holding(ledger, leaf, pool);
  }

  /** Where the caller's large reads take turns. */
  public ReadCapacity readCapacity() {
    return readCapacity;
  }

  /** Whether the caller holds over half of the pool. Work that can wait should then wait. */
  public boolean holdsMost(Pool pool) {
    return ledger.held(leaf.caller, pool) > ledger.limit(pool) / 2;
  }

  /**
   * Whether the caller may begin to send a further large request. Its requests must fit the buffers
   * while they arrive, and leave heap for its readers, which would otherwise close their
   * connection.
   */
  public boolean maySendMore() {
    long idle = ledger.held(leaf.caller, Pool.STREAMS);
    long bytesMax = Math.min((ledger.limit(Pool.HEAP) - idle) / 3, ledger.limit(Pool.BUFFERS) / 2);
    return ledger.held(leaf.caller, Pool.HEAP) - idle < bytesMax && !holdsMost(Pool.BUFFERS);
  }

  /** Closes the caller's oldest connections, at its busiest address, until it holds this much. */
  public void shrinkTo(Pool pool, long amount) {
    synchronized (ledger) {
      while (ledger.held(leaf.caller, pool) > Math.max(0, amount)) {
        var unused = ledger.evict(leaf.caller, pool);
      }
    }
  }

  /** Makes this the youngest connection for {@link #shrinkTo}. */
  public void renew() {
    ledger.renew(leaf);
  }

  /**
   * Runs a task on a call thread when it is this account's turn, and charges its CPU time. Never
   * rejects it: whoever queues tasks must have charged their memory.
   */
  @Override
  public void execute(Runnable task) {
    scheduler.execute(leaf, task);
  }

  /**
   * Charges CPU time of another thread, as {@link Budget#threadNanos} measures it.
   *
   * @return whether further work must first get a turn by {@link #execute}
   */
  public boolean spend(long nanos) {
    return scheduler.spend(leaf, nanos);
  }

  /** Records that the caller uses a permission, which raises its limit of CPU time. */
  public void permitted() {
    scheduler.permitted(leaf.caller);
  }

  /** Whether the caller has used a permission in the last minute. */
  public boolean isPermitted() {
    return scheduler.isPermitted(leaf.caller);
  }

  /**
   * Pays for the running task, which has logged the caller in. So valid logins cost anonymous
   * callers nothing. A caller that is delayed cannot pay.
   *
   * @param handshake an anonymous account whose CPU time is paid, too; null if none
   */
  public void payForLogin(@Nullable Account handshake) {
    scheduler.takeOver(leaf, handshake == null ? null : handshake.leaf);
  }

  /** Marks a connection that carries many users' calls. It is the last to be closed. */
  public void markFromNode() {
    if (!leaf.fromNode) {
      ledger.markFromNode(leaf);
    }
  }

  public boolean isClosed() {
    return leaf.closed;
  }

  @Override
  public void close() {
    ledger.close(leaf);
    scheduler.flush(leaf);
  }
}
