package io.flotilla.node.partition;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.function.Function;

/**
 * A read needs a block that is still in the bucket. The reader waits without a thread, and then
 * reads again. Thread-safe.
 */
final class NotLoaded extends RuntimeException {
  private final transient Function<Runnable, Waiter> waiters;

  NotLoaded(Function<Runnable, Waiter> waiters) {
    super("the events are being read from the bucket", null, false, false);
    this.waiters = waiters;
  }

  /** Signals once, when it is worth reading again. Cancelling the wait does not stop the load. */
  Waiter await(Runnable signal) {
    return waiters.apply(signal);
  }

  /** The error for a caller that cannot wait any longer. */
  FlotillaException late() {
    return new FlotillaException(
        ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE,
        "the events are only in the bucket, which has not answered in time");
  }
}
