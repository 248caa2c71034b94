package io.flotilla.node.grpc.call;

import io.flotilla.node.core.metadata.AccessImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.router.Router;
import io.flotilla.node.security.CredentialTime;
import io.flotilla.node.security.NodeSecurity;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.ReportLeaders;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.work.TaskThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's users and rules, and the right to use them. The metadata leader confirms them every
 * second. Without a confirmation for {@code security.rules-age-max}, the lease expires, and no user
 * is served until this node has caught up. Renews on {@code flotilla-rules}; thread-safe.
 */
public final class RuleLease implements Supplier<AccessImage>, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RuleLease.class);
  private static final Duration CHECK_EVERY = Duration.ofMillis(200);
  private static final Duration RENEW_AFTER = Duration.ofSeconds(1);
  private static final Duration ATTEMPT_MAX = Duration.ofSeconds(4);

  /**
   * After a pause, this node may still act as the leader, and confirm its own old rules. So after a
   * gap of this length only a commit counts as a confirmation.
   */
  private static final Duration GAP = Duration.ofSeconds(3);

  private static final MetadataCommand NO_CHANGE =
      MetadataCommand.newBuilder().setReportLeaders(ReportLeaders.getDefaultInstance()).build();

  private final Router router;
  private final Duration ageMax;
  private final CredentialTime time;
  private final TaskThread thread =
      new TaskThread("flotilla-rules", "could not confirm users and rules; retrying");

  /** When the last confirmation was requested. Before the first one: when this node started. */
  private volatile long confirmedNanos = System.nanoTime();

  private volatile boolean confirmed;
  private boolean renewing; // confined to the thread
  private boolean wasValid = true; // confined to the thread

  public RuleLease(Router router, NodeSecurity security) {
    this.router = router;
    this.ageMax = security.rulesAgeMax();
    this.time = security.time();
  }

  /**
   * Starts renewing the lease and the agreed time. Calls the listener each time the lease expires.
   */
  public void start(Runnable expired) {
    thread.repeat(CHECK_EVERY, CHECK_EVERY, () -> check(expired));
    thread.repeat(RENEW_AFTER, RENEW_AFTER, time::update);
  }

  /** The users and rules, of whatever age. */
  @Override
  public AccessImage get() {
    return router.image().access();
  }

  /**
   * The users and rules for a login. Throws if they are too old. May wait briefly after a start.
   */
  public AccessImage current() {
    if (!confirmed && !(router.isCaughtUp() && isValid())) {
      long asked = System.nanoTime();
      router.refresh();
      confirm(asked);
    }
    require();
    return get();
  }

  boolean isValid() {
    return isYoungerThan(ageMax);
  }

  /** Throws RULES_STALE if the lease has expired. */
  void require() {
    if (!isValid()) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_RULES_STALE,
          "node "
              + router.nodeId()
              + " has not reached the metadata leader for over "
              + ageMax.toSeconds()
              + " s (security.rules-age-max), so its users and rules may be out of date");
    }
  }

  private boolean isYoungerThan(Duration age) {
    return System.nanoTime() - confirmedNanos < age.toNanos();
  }

  private void confirm(long askedNanos) {
    confirmedNanos = askedNanos;
    confirmed = true;
  }

  private void check(Runnable expired) {
    if (wasValid != isValid() && router.isCaughtUp()) {
      wasValid = !wasValid;
      if (wasValid) {
        LOG.info("users and rules are confirmed: serving users");
      } else {
        LOG.warn(
            "no metadata leader has confirmed users and rules for {} s"
                + " (security.rules-age-max): rejecting users until one does",
            ageMax.toSeconds());
        expired.run();
      }
    }
    if (!renewing && !isYoungerThan(RENEW_AFTER) && router.image().revision() > 0) {
      renew();
    }
  }

  private void renew() {
    long asked = System.nanoTime();
    CompletableFuture<Long> committed =
        !confirmed || isYoungerThan(GAP)
            ? CompletableFuture.completedFuture(0L)
            : router.propose(NO_CHANGE, RENEW_AFTER).thenApply(MetadataOutcome::getRevision);
    renewing = true;
    var unused =
        committed
            .thenComposeAsync(revision -> router.catchUp().thenApply(done -> revision), thread)
            .orTimeout(ATTEMPT_MAX.toMillis(), TimeUnit.MILLISECONDS)
            .whenCompleteAsync(
                (revision, fault) -> {
                  renewing = false;
                  if (fault != null) {
                    LOG.debug("could not confirm users and rules: {}", fault.toString());
                  } else if (router.image().revision() >= revision) {
                    confirm(asked);
                  }
                },
                thread);
  }

  @Override
  public void close() {
    thread.close();
  }
}
