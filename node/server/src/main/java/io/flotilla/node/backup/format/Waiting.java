package io.flotilla.node.backup.format;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Lets a thread of the backup wait for a future. Stateless. */
public final class Waiting {

  /** The limit for a request to the bucket, with its wait for a thread. */
  public static final Duration BUCKET_MAX = Duration.ofMinutes(2);

  private Waiting() {}

  /** The result of a request to the bucket. */
  public static <T> T result(Future<T> future, String what) {
    return result(future, BUCKET_MAX, ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE, what);
  }

  /**
   * The future's result, or its exception.
   *
   * @param late the reason of the error after the time limit
   */
  public static <T> T result(Future<T> future, Duration max, ErrorReason late, String what) {
    try {
      return future.get(max.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw new FlotillaException(late, what + " has not ended in " + max.toSeconds() + " s");
    } catch (InterruptedException e) {
      throw interrupted();
    } catch (ExecutionException e) {
      throw FlotillaException.unwrap(e) instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(what + " has failed", e);
    }
  }

  /** The error of a thread that was interrupted. Keeps its interrupt flag. */
  public static FlotillaException interrupted() {
    Thread.currentThread().interrupt();
    return new FlotillaException(ErrorReason.ERROR_REASON_SHUTTING_DOWN, "the node is stopping");
  }
}
