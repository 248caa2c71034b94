package io.flotilla.client.internal.publish;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The future of a published event, and of what is chained to it: fails at once when it is waited
 * for in a callback, where it could not end. Thread-safe.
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
