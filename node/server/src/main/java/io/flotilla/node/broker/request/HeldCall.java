package io.flotilla.node.broker.request;

import io.flotilla.node.budget.Account;
import io.flotilla.node.budget.Holding;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.budget.ReadCapacity;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A listener's call, which holds its heap until it and all its work have ended. Thread-safe. */
public abstract class HeldCall implements CallAccount {
  protected final Holding heap;
  protected final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
  private final AtomicInteger owners = new AtomicInteger(1);

  protected HeldCall(Holding heap) {
    this.heap = heap;
  }

  /** Who pays now. A login may change it. */
  protected abstract Account account();

  @Override
  public void reserve(long bytes) {
    if (!heap.tryAdd(bytes)) {
      throw CallAccount.full();
    }
  }

  @Override
  public void add(long bytes) {
    heap.add(bytes);
  }

  @Override
  public ReadCapacity readCapacity() {
    return account().readCapacity();
  }

  @Override
  public boolean holdsMost(Pool pool) {
    return account().holdsMost(pool);
  }

  @Override
  public boolean isDisconnected() {
    return account().isClosed();
  }

  @Override
  public void keepUntil(CompletableFuture<?> work) {
    owners.incrementAndGet();
    var unused = work.whenComplete((done, thrown) -> disown());
  }

  @Override
  public void whenEnded(Runnable task) {
    var unused = ended.thenRun(task);
  }

  /** The listener calls this once, when it is done with the call. */
  protected final void disown() {
    if (owners.decrementAndGet() == 0) {
      heap.close();
    }
  }
}
