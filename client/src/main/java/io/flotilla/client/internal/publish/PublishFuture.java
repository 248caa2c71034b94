package io.flotilla.client.internal.publish;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The future of a published event, and of the stages chained to it. Waiting for it in a callback
 * fails immediately, because that would deadlock. Thread-safe.
 */
final class PublishFuture<T> extends CompletableFuture<T> {

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return new PublishFuture<>();
  }

  @Override
  public T join() {
    beforeWaiting("join()");
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    beforeWaiting("get()");
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    beforeWaiting("get()");
    return super.get(timeout, unit);
  }

  private void beforeWaiting(String call) {
    if (!isDone()) {
      Callbacks.beforeWaiting(call);
    }
  }
}
