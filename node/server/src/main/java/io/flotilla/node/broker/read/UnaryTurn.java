package io.flotilla.node.broker.read;

import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.node.broker.request.CallAccount;
import io.flotilla.node.budget.ReadCapacity;
import io.flotilla.proto.v1.FetchResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * The {@link ReaderPermit} of a unary Fetch. A large result that must wait is discarded, and read
 * again when the permit has come. Confined to its own serial executor.
 *
 * @param <T> the result of a read
 */
final class UnaryTurn<T> {

  private final CompletableFuture<FetchResponse> response = new CompletableFuture<>();
  private final Supplier<CompletableFuture<T>> read;
  private final ToLongFunction<T> bytes;
  private final Function<T, FetchResponse> respond;
  private final CallAccount charged;
  private final Executor serial;
  private final ReaderPermit permit;

  UnaryTurn(
      ReadCapacity.Limit limit,
      CallAccount charged,
      Supplier<CompletableFuture<T>> read,
      ToLongFunction<T> bytes,
      Function<T, FetchResponse> respond) {
    this.read = read;
    this.bytes = bytes;
    this.respond = respond;
    this.charged = charged;
    this.serial = MoreExecutors.newSequentialExecutor(charged);
    this.permit = new ReaderPermit(limit, charged, serial, this::attempt, null);
  }

  CompletableFuture<FetchResponse> run() {
    serial.execute(this::attempt);
    return response;
  }

  private void attempt() {
    var result = CompletableFuture.completedFuture(read).thenCompose(Supplier::get);
    Executor next = result.isDone() ? Runnable::run : serial; // A queued result is not charged.
    var unused =
        result
            .thenAcceptAsync(this::take, next)
            .exceptionallyAsync(
                thrown -> {
                  permit.release();
                  response.completeExceptionally(thrown);
                  return null;
                },
                serial);
  }

  private void take(T result) {
    boolean taken = permit.take(bytes.applyAsLong(result));
    permit.releaseWithCall();
    if (taken) {
      response.complete(respond.apply(result));
    } else { // The call stays charged until it has a result, even if it is cancelled.
      charged.whenEnded(
          () -> serial.execute(() -> response.completeExceptionally(CallAccount.full())));
    }
  }
}
