package io.flotilla.node.partition;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A read needs a block that is still in the bucket. The reader waits without a thread, and then
 * reads again. Thread-safe.
 */
public final class NotLoaded extends RuntimeException {
  private final transient Function<Runnable, Waiter> waiters;

  NotLoaded(Function<Runnable, Waiter> waiters) {
    super("the events are being read from the bucket", null, false, false);
    this.waiters = waiters;
  }

  /** Signals once, when it is worth reading again. Cancelling the wait does not stop the load. */
  public Waiter await(Runnable signal) {
    return waiters.apply(signal);
  }

  /** Completes with that signal, or after this time. */
  public CompletableFuture<Void> awaitAtMost(long ms) {
    CompletableFuture<Void> signalled = new CompletableFuture<>();
    Waiter waiter = await(() -> signalled.complete(null));
    return signalled
        .completeOnTimeout(null, ms, TimeUnit.MILLISECONDS)
        .whenComplete((done, thrown) -> waiter.cancel());
  }

  /** The error for a caller that cannot wait any longer. */
  public FlotillaException late() {
    return new FlotillaException(
        ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE,
        "the events are only in the bucket, which has not answered in time");
  }
}
