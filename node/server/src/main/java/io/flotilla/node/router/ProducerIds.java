package io.flotilla.node.router;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.core.metadata.ProducerImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.net.Payer;
import io.flotilla.proto.state.v1.AllocateProducerIds;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.NamedProducerState;
import io.flotilla.proto.state.v1.OpenNamedProducer;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives identities to producers, and checks those that they bring back. Serial numbers of anonymous
 * producers come from blocks that this node reserves in the metadata, so a thousand new producers
 * cost one entry. Named producers need a metadata command each time. Thread-safe; callbacks must
 * not block.
 */
public final class ProducerIds {

  private static final int BLOCK = 1_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private static final int FOREIGN_MAX = 1_000;

  private final Cache<ProducerIdentity, Boolean> foreign =
      CacheBuilder.newBuilder().maximumSize(FOREIGN_MAX).build();
  private final Router router;
  private final MetadataLease lease;

  @GuardedBy("this")
  private long next;

  @GuardedBy("this")
  private long end;

  @GuardedBy("this")
  private long key;

  @GuardedBy("this")
  private CompletableFuture<Void> refill = DONE;

  ProducerIds(Router router, MetadataLease lease) {
    this.router = router;
    this.lease = lease;
  }

  /** Opens a named producer. Completes when all nodes reject the name's earlier instances. */
  public CompletableFuture<ProducerIdentity> named(
      OpenNamedProducer open, Duration within, @Nullable Payer payer, BooleanSupplier wanted) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder().setOpenNamedProducer(open);
    if (open.getInstance() == 0) { // This node's own retries must not fence each other.
      command.getOpenNamedProducerBuilder().setInstance(ThreadLocalRandom.current().nextLong());
    }
    return router
        .propose(command.build(), within.compareTo(TIMEOUT) < 0 ? within : TIMEOUT, payer, wanted)
        .thenCompose(
            outcome -> {
              long id =
                  ProducerIdentity.id(
                      outcome.getProducerKey(), outcome.getProducerSerial(), true, open.getOwner());
              int epoch = outcome.getProducerEpoch();
              boolean fences = epoch > 0 && (!open.getReopen() || epoch == open.getHeldEpoch());
              return (fences ? lease.awaitEverywhere(outcome.getRevision(), payer) : DONE)
                  .thenApply(fenced -> new ProducerIdentity(id, epoch, open.getOwner()));
            });
  }

  /** Like {@link #anonymous}, with a serial number from after the last growth of any topic. */
  public CompletableFuture<ProducerIdentity> anonymousForAllPartitions(long owner) {
    return lease.renew().thenCompose(current -> anonymous(owner));
  }

  /** Opens a producer without a name. */
  public CompletableFuture<ProducerIdentity> anonymous(long owner) {
    CompletableFuture<Void> refilled;
    synchronized (this) {
      if (next < end && next >= router.image().producers().freshSerial()) {
        long id = ProducerIdentity.id(key, next++, false, owner);
        return CompletableFuture.completedFuture(new ProducerIdentity(id, 0, owner));
      }
      if (refill.isDone()) {
        refill = refill();
      }
      refilled = refill;
    }
    return refilled.thenCompose(done -> anonymous(owner));
  }

  private CompletableFuture<Void> refill() {
    MetadataCommand command =
        MetadataCommand.newBuilder()
            .setAllocateProducerIds(AllocateProducerIds.newBuilder().setCount(BLOCK))
            .build();
    return router.propose(command, TIMEOUT, null).thenAccept(this::install);
  }

  private synchronized void install(MetadataOutcome block) {
    next = block.getProducerSerial();
    end = next + BLOCK;
    key = block.getProducerKey();
  }

  /** Whether the producer may publish now. If not, {@link #check} decides. */
  public boolean isValid(ProducerIdentity producer) {
    return (!producer.named() || lease.isHeld()) && rejection(producer) == null;
  }

  /**
   * Completes if the producer may publish. Catches up with the metadata leader before it fails with
   * UNKNOWN_PRODUCER or PRODUCER_FENCED. Fails with LEADER_UNKNOWN if it cannot.
   */
  public CompletableFuture<Void> check(ProducerIdentity producer) {
    if (isValid(producer)) {
      return DONE;
    }
    return lease
        .renew()
        .thenRun(
            () -> {
              FlotillaException rejection = rejection(producer);
              if (rejection != null) {
                throw rejection;
              }
            });
  }

  /**
   * Like {@link #check}, but an unknown producer becomes {@link #isForeign} instead of failing.
   * Kafka's clients keep their id whatever the error is, and only raise its epoch. They could never
   * publish again after their cluster was replaced or restored.
   */
  public CompletableFuture<Void> classify(ProducerIdentity producer) {
    return check(producer)
        .exceptionallyCompose(
            thrown -> {
              if (FlotillaException.unwrap(thrown) instanceof FlotillaException why
                  && why.reason() == ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER) {
                foreign.put(producer, true);
                return DONE;
              }
              return CompletableFuture.failedFuture(thrown);
            });
  }

  /** Whether the id was recently found not to be its user's in this cluster. */
  public boolean isForeign(ProducerIdentity producer) {
    return foreign.getIfPresent(producer) != null;
  }

  private @Nullable FlotillaException rejection(ProducerIdentity producer) {
    ProducerImage image = router.image().producers();
    if (!producer.isGenuine(image)) {
      return unknown(producer);
    }
    if (!producer.named()) {
      return null; // Its owner may raise the epoch, as Kafka's clients do.
    }
    long serial = producer.serial(image);
    NamedProducerState now = image.named(serial);
    if (now == null && image.named().stream().anyMatch(each -> each.getLostSerial() == serial)) {
      return unknown(producer); // Its instance may still have the name.
    }
    if (now == null || producer.epoch() < now.getFirstEpoch()) {
      return new FlotillaException(
          ErrorReason.ERROR_REASON_PRODUCER_FENCED,
          describe(producer) + " is fenced: a newer instance has opened its name");
    }
    return producer.epoch() > now.getEpoch() ? unknown(producer) : null;
  }

  private static FlotillaException unknown(ProducerIdentity producer) {
    return new FlotillaException(
        ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER,
        describe(producer)
            + " was not opened by this user in this cluster, or was lost in a recovery"
            + " or a restore: open a new producer");
  }

  private static String describe(ProducerIdentity producer) {
    return "producer " + producer.id() + " epoch " + producer.epoch();
  }
}
