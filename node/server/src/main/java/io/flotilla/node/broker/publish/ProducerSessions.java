package io.flotilla.node.broker.publish;

import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.Retrying;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.router.ProducerIdentity;
import io.flotilla.node.router.ProducerIds;
import io.flotilla.node.router.Router;
import io.flotilla.proto.state.v1.OpenNamedProducer;
import io.flotilla.proto.v1.OpenProducerRequest;
import io.flotilla.proto.v1.ProducerSession;
import java.util.concurrent.CompletableFuture;

/**
 * Converts between the sessions that callers hold and the identities that nodes check. Stateless.
 */
public final class ProducerSessions {

  private ProducerSessions() {}

  /** Opens a producer for the caller, whose permission on the name has been checked. */
  static CompletableFuture<ProducerIdentity> open(
      Router router, OpenProducerRequest request, RequestContext context) {
    ProducerIds ids = router.producerIds();
    PublishChecks.producerName(request.getName());
    long owner = context.caller().owner();
    if (request.getName().isEmpty()) {
      return request.getExplicitPartitions()
          ? ids.anonymous(owner)
          : new Retrying(context, true).run(() -> ids.anonymousForAllPartitions(owner));
    }
    if (request.getReopen() && request.getInstance() == 0) {
      throw FlotillaException.invalid("reopen requires instance");
    }
    if (request.getHeldEpoch() < 0) {
      throw FlotillaException.invalid("held_epoch must not be negative");
    }
    return ids.named(
        OpenNamedProducer.newBuilder()
            .setName(request.getName())
            .setOwner(owner)
            .setInstance(request.getInstance())
            .setReopen(request.getReopen())
            .setHeldEpoch(request.getReopen() ? request.getHeldEpoch() : 0)
            .setAllPartitions(
                !request.getExplicitPartitions()
                    && router.image().featureLevel() >= FeatureLevel.SAFE_DEFAULTS)
            .build(),
        context.left(),
        context.payer(),
        context::isWanted);
  }

  /**
   * A user always presents an id as itself. The session's owner counts only if a node forwards it,
   * or where callers need no login.
   */
  public static ProducerIdentity presented(ProducerSession session, Caller caller) {
    long owner = caller.owner();
    return new ProducerIdentity(
        session.getProducerId(), session.getEpoch(), owner == 0 ? session.getOwner() : owner);
  }

  public static ProducerSession session(ProducerIdentity producer) {
    return ProducerSession.newBuilder()
        .setProducerId(producer.id())
        .setEpoch(producer.epoch())
        .setOwner(producer.owner())
        .build();
  }
}
