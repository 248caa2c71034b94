package io.flotilla.node.router;

import com.google.common.util.concurrent.ListenableFuture;
import io.flotilla.node.controller.MetadataProposer;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.net.Payer;
import io.flotilla.proto.internal.v1.ProposeMetadataRequest;
import io.flotilla.proto.internal.v1.ProposeMetadataResponse;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.retry.Backoff;
import io.flotilla.task.RetryLoop;
import io.flotilla.task.Slots;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs idempotent metadata commands on the metadata leader. Retries a command until it succeeds, is
 * rejected, times out or is no longer wanted. Each user has a share of the commands in progress.
 * Thread-safe; non-blocking.
 */
final class MetadataClient {

  private static final Duration TRY_TIMEOUT = Duration.ofSeconds(2);
  private static final Backoff PAUSE = new Backoff(50, 150);
  private static final Executor RETRIES = new CompletableFuture<Void>().defaultExecutor();

  /** Each is an entry of the metadata log, for which all later entries wait. */
  private static final int USERS_COMMANDS_MAX = 32;

  private static final Duration RETRY_AFTER = Duration.ofMillis(200);

  private final Slots usersCommands = new Slots(USERS_COMMANDS_MAX);
  private final Router router;
  private final PeerChannels channels;

  MetadataClient(Router router, PeerChannels channels) {
    this.router = router;
    this.channels = channels;
  }

  CompletableFuture<MetadataOutcome> propose(
      MetadataCommand command, Duration timeout, @Nullable Payer payer, BooleanSupplier wanted) {
    if (payer == null || payer.user().isEmpty()) {
      return retry(command, timeout, payer, wanted);
    }
    if (!usersCommands.tryAcquire(payer.user())) {
      return CompletableFuture.failedFuture(
          FlotillaException.throttled(
              "too many changes of users or producer names are in progress", RETRY_AFTER));
    }
    return retry(command, timeout, payer, wanted)
        .whenComplete((outcome, fault) -> usersCommands.release(payer.user()));
  }

  private CompletableFuture<MetadataOutcome> retry(
      MetadataCommand command, Duration timeout, @Nullable Payer payer, BooleanSupplier wanted) {
    long untilNanos = System.nanoTime() + timeout.toNanos();
    return new RetryLoop<Throwable>(
            PAUSE,
            FlotillaException::unwrap,
            (fault, pauseMs) -> wanted.getAsBoolean() && !over(fault, untilNanos),
            RETRIES)
        .run(() -> once(command, payer));
  }

  private boolean over(Throwable fault, long untilNanos) {
    return !mayRetry(fault) || System.nanoTime() >= untilNanos || channels.closed();
  }

  private CompletableFuture<MetadataOutcome> once(MetadataCommand command, @Nullable Payer payer) {
    return new LeaderCall(router, false)
        .on(
            router.likelyMetadataLeader(),
            "the metadata",
            () -> router.proposeHere(command),
            node -> remote(command, node, payer));
  }

  private CompletableFuture<MetadataOutcome> remote(
      MetadataCommand command, int leader, @Nullable Payer payer) {

    ListenableFuture<ProposeMetadataResponse> call =
        router
            .channels()
            .peer(leader, payer)
            .withDeadlineAfter(TRY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .proposeMetadata(
                ProposeMetadataRequest.newBuilder().setCommand(command.toByteString()).build());
    return PeerChannels.future(call, fault -> rejection(command, leader, fault))
        .thenApply(response -> MetadataProposer.outcome(response.getOutcome(), null));
  }

  /**
   * Converts the failure of a call to a node. A rejection of the command or of this node's
   * certificate is passed on. All other errors may be temporary, and are retried.
   */
  static FlotillaException rejection(MetadataCommand command, int node, Throwable fault) {
    Status status = Status.fromThrowable(fault);
    ErrorReason reason =
        switch (status.getCode()) {
          // A node with stale metadata does not know nodes that joined later. The leader does.
          case INVALID_ARGUMENT ->
              command.hasRegisterNode() && command.getRegisterNode().getJoinsAbove() == 0
                  ? ErrorReason.ERROR_REASON_LEADER_UNKNOWN
                  : ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
          case UNAUTHENTICATED -> ErrorReason.ERROR_REASON_UNAUTHENTICATED;
          case PERMISSION_DENIED -> ErrorReason.ERROR_REASON_PERMISSION_DENIED;
          default -> ErrorReason.ERROR_REASON_NODE_UNREACHABLE;
        };
    return new FlotillaException(
        reason, "node " + node + " was asked to change the metadata: " + fault.getMessage());
  }

  /** Unlike a client, this does not retry after SHUTTING_DOWN, which only this node reports. */
  static boolean mayRetry(Throwable fault) {
    return FlotillaException.unwrap(fault) instanceof FlotillaException e
        && switch (e.reason()) {
          case ERROR_REASON_NOT_LEADER,
              ERROR_REASON_LEADER_UNKNOWN,
              ERROR_REASON_NODE_UNREACHABLE,
              ERROR_REASON_OUTCOME_UNKNOWN ->
              true;
          default -> false;
        };
  }
}
