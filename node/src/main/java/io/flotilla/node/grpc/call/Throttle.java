package io.flotilla.node.grpc.call;

import io.grpc.Context;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Delays the events of a stream whose user is over its quota, and wakes the stream later. All else
 * on the stream must go on: acknowledgements, assignments, messages against silence. Never blocks.
 * Confined to the stream's serial executor.
 */
public final class Throttle {

  /** For how many milliseconds the call that runs on this thread has to wait. */
  public static final Context.Key<LongSupplier> DELAY_MS =
      Context.keyWithDefault("flotilla-delay-ms", () -> 0);

  /** Then the stream asks again: the quota may have been raised. */
  private static final long SLEEP_MS_MAX = 250;

  private final LongSupplier delayMs = DELAY_MS.get();
  private final Executor serial;
  private final Runnable wake;
  private boolean sleeping;

  /** For the call that runs on this thread. */
  public Throttle(Executor serial, Runnable wake) {
    this.serial = serial;
    this.wake = wake;
  }

  /** Whether more events may pass now. If not, the stream will be woken. */
  public boolean allows() {
    long ms = delayMs.getAsLong();
    if (ms > 0 && !sleeping) {
      sleeping = true;
      CallThreads.after(
          Math.min(ms, SLEEP_MS_MAX),
          serial,
          () -> {
            sleeping = false;
            wake.run();
          });
    }
    return ms == 0;
  }
}
