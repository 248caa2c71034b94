package io.flotilla.node.router;

import com.google.common.util.concurrent.Futures;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.AwaitRevisionRequest;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.ReportLeaders;
import io.grpc.Context;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes a change of the metadata effective on all nodes at a known moment. A node holds the lease
 * for {@link #DURATION} after it has asked the metadata leader for all changes. Whoever made a
 * change waits until each node has it, or cannot hold an older lease. Leases are renewed only while
 * they are used. Thread-safe; callbacks must not block.
 */
public final class MetadataLease {

  private static final Duration DURATION = Duration.ofSeconds(2);
  private static final Duration RENEW_AFTER = DURATION.dividedBy(4);

  /** Longer than the lease, since the clocks of nodes run at slightly different rates. */
  private static final Duration EXPIRED_AFTER = DURATION.plusMillis(50);

  private static final MetadataCommand NO_CHANGE =
      MetadataCommand.newBuilder().setReportLeaders(ReportLeaders.getDefaultInstance()).build();

  private final Router router;
  private volatile long beganNanos = System.nanoTime() - DURATION.toNanos();
  private volatile long committedNanos = beganNanos;
  private CompletableFuture<Void> running =
      CompletableFuture.completedFuture(null); // guarded by this
  private @Nullable CompletableFuture<Void> queued; // guarded by this

  MetadataLease(Router router) {
    this.router = router;
  }

  /** Whether this node holds the lease. Call it before reading the image. */
  boolean isHeld() {
    long age = System.nanoTime() - beganNanos;
    boolean held = age < DURATION.toNanos();
    if (held && age > RENEW_AFTER.toNanos() && isIdle()) {
      var unused = renew(); // If this fails, the lease ends, and its next user gets the error.
    }
    return held;
  }

  private synchronized boolean isIdle() { // guards running, queued
    return running.isDone() && queued == null;
  }

  /**
   * Completes when this node has all changes that were committed before this call. Callers share
   * requests to the leader: one runs, and one waits.
   */
  CompletableFuture<Void> renew() {
    CompletableFuture<Void> next = new CompletableFuture<>();
    CompletableFuture<Void> before;
    synchronized (this) { // guards running, queued
      if (queued != null) {
        return queued;
      }
      queued = next;
      before = running;
    }
    // The request must outlive the call that caused it.
    var unused = before.whenComplete((done, fault) -> Context.ROOT.run(() -> ask(next)));
    return next;
  }

  private void ask(CompletableFuture<Void> result) {
    synchronized (this) { // guards running, queued
      running = result;
      queued = null;
    }
    long began = System.nanoTime();
    var unused =
        CompletableFuture.completedFuture(began)
            .thenCompose(this::catchUp)
            .orTimeout(DURATION.minus(RENEW_AFTER).toMillis(), TimeUnit.MILLISECONDS)
            .whenComplete(
                (done, fault) -> {
                  if (fault == null) {
                    beganNanos = began;
                    result.complete(null);
                  } else {
                    result.completeExceptionally(behind());
                  }
                });
  }

  /** A leader that was paused and replaced can still pass a read barrier, but it cannot commit. */
  private CompletableFuture<Void> catchUp(long nowNanos) {
    boolean leads = router.metadataLeader() instanceof Route.Here;
    return leads && nowNanos - committedNanos > RENEW_AFTER.toNanos()
        ? router.proposeHere(NO_CHANGE).thenRun(() -> committedNanos = nowNanos)
        : router.catchUp();
  }

  /** Completes when this node has the revision. */
  public CompletableFuture<Void> reach(long revision) {
    return new ImageWait(router.metadataGroup().images(), Runnable::run)
        .until(image -> image.revision() >= revision, DURATION)
        .thenAccept(
            reached -> {
              if (!reached) {
                throw behind();
              }
            });
  }

  /** Completes when no node holds the lease without this committed revision. Never fails. */
  CompletableFuture<Void> awaitEverywhere(long revision, @Nullable Payer payer) {
    CompletableFuture<Void> effective = new CompletableFuture<>();
    var unused =
        reach(revision)
            .thenCompose(
                here ->
                    CompletableFuture.allOf(
                        router.image().nodes().keySet().stream()
                            .filter(node -> node != router.nodeId())
                            .map(node -> reachOn(node, revision, payer))
                            .toArray(CompletableFuture<?>[]::new)))
            .thenAccept(effective::complete);
    return effective.completeOnTimeout(null, EXPIRED_AFTER.toMillis(), TimeUnit.MILLISECONDS);
  }

  private CompletableFuture<Void> reachOn(int node, long revision, @Nullable Payer payer) {
    var call =
        router
            .peer(node, payer)
            .withDeadlineAfter(DURATION)
            .awaitRevision(AwaitRevisionRequest.newBuilder().setRevision(revision).build());
    return CompletableFuture.runAsync(
        () -> Futures.getUnchecked(call), task -> call.addListener(task, Runnable::run));
  }

  private FlotillaException behind() {
    return FlotillaException.notLeader(
        "node " + router.nodeId() + " cannot catch up with the metadata leader", null);
  }
}
