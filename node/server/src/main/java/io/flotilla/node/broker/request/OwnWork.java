package io.flotilla.node.broker.request;

import io.flotilla.node.budget.Pool;
import io.flotilla.node.budget.ReadCapacity;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The account of work that no caller pays for. It has no limits. */
record OwnWork(Executor threads) implements CallAccount {

  @Override
  public void execute(Runnable task) {
    threads.execute(task);
  }

  @Override
  public void reserve(long bytes) {}

  @Override
  public void add(long bytes) {}

  @Override
  public ReadCapacity readCapacity() {
    return ReadCapacity.of(() -> Long.MAX_VALUE);
  }

  @Override
  public boolean holdsMost(Pool pool) {
    return false;
  }

  @Override
  public boolean isDisconnected() {
    return false;
  }

  @Override
  public boolean isOver() {
    return false;
  }

  @Override
  public void keepUntil(CompletableFuture<?> work) {}

  @Override
  public void whenEnded(Runnable task) {
    throw new IllegalStateException("this work belongs to no call");
  }
}
