package io.flotilla.node.grpc.call;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.Retry;
import io.flotilla.retry.GrowingPause;
import io.flotilla.work.RetryLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Tries something again while its refusal is definite and the call has time left, so that a
 * fail-over is a pause and not an error. Calls that must not be forwarded are not retried: whoever
 * sent them does that. Nor is anything on a node that has lost contact with the cluster: the caller
 * is to ask another one.
 */
public final class Retrying {

  private static final GrowingPause PAUSE = new GrowingPause(20, 150);

  private final CallScope scope;
  private final boolean unknownToo;
  private final Executor executor;

  /**
   * @param unknownToo also try again when it is unknown whether it happened: for reads, and writes
   *     that never happen twice
   */
  public Retrying(CallScope scope, boolean unknownToo, Executor executor) {
    this.scope = scope;
    this.unknownToo = unknownToo;
    this.executor = executor;
  }

  /** The first answer, or the last refusal. The attempt may throw, too. */
  public <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> attempt) {
    return new RetryLoop<FlotillaException>(PAUSE, StatusMapper::refusal, this::again, executor)
        .run(attempt);
  }

  /** Runs {@code Router.catchUp} until it succeeds: whatever fails it may pass with an election. */
  public CompletableFuture<Void> catchUp(Supplier<CompletableFuture<Void>> once) {
    return run(
        () ->
            once.get()
                .exceptionally(
                    fault -> {
                      throw FlotillaException.notLeader(
                          "the metadata's leader does not say what there is", null);
                    }));
  }

  private boolean again(FlotillaException refusal, long pauseMs) {
    Retry retry = ErrorCatalogue.retry(refusal.reason());
    boolean safe =
        retry == Retry.RETRY_ELSEWHERE || (unknownToo && retry == Retry.RETRY_UNKNOWN_OUTCOME);
    return safe
        && !scope.direct()
        && !scope.alone().getAsBoolean()
        && scope.left().toMillis() > pauseMs;
  }
}
