package io.flotilla.task;

import io.flotilla.retry.Backoff;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Retries an asynchronous attempt, with a growing pause. Thread-safe; no thread waits.
 *
 * @param <E> the errors that the caller sees
 * @param errorOf converts the exception of a failed attempt to such an error
 * @param again decides whether to retry, given the error and the next pause in milliseconds
 * @param executor runs the attempts after the first
 */
public record RetryLoop<E extends Throwable>(
    Backoff pause, Function<Throwable, E> errorOf, BiPredicate<E, Long> again, Executor executor) {

  /** A loop that retries after any error until it is stopped, on the common pool. */
  public static RetryLoop<Throwable> until(
      BooleanSupplier stopped, Backoff pause, Consumer<Throwable> beforeRetry) {
    BiPredicate<Throwable, Long> again =
        (fault, pauseMs) -> {
          if (stopped.getAsBoolean()) {
            return false;
          }
          beforeRetry.accept(fault);
          return true;
        };
    return new RetryLoop<>(pause, fault -> fault, again, ForkJoinPool.commonPool());
  }

  /** Completes with the first success, or the last error. The attempt may also throw. */
  public <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> attempt) {
    CompletableFuture<T> result = new CompletableFuture<>();
    attempt(attempt, 1, result);
    return result;
  }

  private <T> void attempt(
      Supplier<CompletableFuture<T>> attempt, int number, CompletableFuture<T> result) {
    CompletableFuture<T> future;
    try {
      future = attempt.get();
    } catch (RuntimeException e) {
      future = CompletableFuture.failedFuture(e);
    }
    var unused =
        future.whenComplete((response, thrown) -> {
          if (thrown == null) {
            result.complete(response);
            return;
          }
          E error = errorOf.apply(thrown);
          long pauseMs = pause.afterMs(number);
          if (again.test(error, pauseMs)) {
            after(pauseMs, () -> attempt(attempt, number + 1, result));
          } else {
            result.completeExceptionally(error);
          }
        });
  }

  private void after(long pauseMs, Runnable task) {
    var unused =
        new CompletableFuture<Boolean>()
            .completeOnTimeout(true, pauseMs, TimeUnit.MILLISECONDS)
            .thenRunAsync(task, executor);
  }
}
