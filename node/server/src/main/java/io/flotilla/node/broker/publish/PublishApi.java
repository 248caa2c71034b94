package io.flotilla.node.broker.publish;

import io.flotilla.node.broker.access.Admission;
import io.flotilla.node.broker.command.TransactionCalls;
import io.flotilla.node.broker.intake.Intake;
import io.flotilla.node.broker.request.BrokerSettings;
import io.flotilla.node.broker.stream.RequestStream;
import io.flotilla.node.broker.stream.ResponseStream;
import io.flotilla.node.broker.topic.TopicsOnDemand;
import io.flotilla.node.metrics.RequestMeters;
import io.flotilla.node.router.Router;
import io.flotilla.node.trace.Traces;
import io.flotilla.proto.v1.OpenProducerRequest;
import io.flotilla.proto.v1.OpenProducerResponse;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.PublishStreamRequest;
import io.flotilla.proto.v1.PublishStreamResponse;
import java.util.concurrent.CompletableFuture;

/** Publishes events, and opens producers. Thread-safe. */
public final class PublishApi {

  public final PublishContext node;
  public final PublishProxies unaryProxies;

  public PublishApi(
      Router router,
      TopicsOnDemand onDemand,
      TransactionCalls transactions,
      BrokerSettings settings,
      RequestMeters meters,
      Traces traces) {
    PublishWindows windows = new PublishWindows(settings.calls());
    this.node =
        new PublishContext(
            router,
            onDemand,
            transactions,
            settings.limits(),
            settings.calls(),
            windows,
            meters,
            traces,
            new Intake(settings.limits()));
    this.unaryProxies = new PublishProxies(router.channels(), null);
  }

  public CompletableFuture<PublishResponse> publish(Admission call, PublishRequest request) {
    return call.serve(
        request, context -> new PublishCall(node, unaryProxies, context).run(request));
  }

  public CompletableFuture<OpenProducerResponse> openProducer(
      Admission call, OpenProducerRequest request) {
    return call.serve(
        request,
        context ->
            ProducerSessions.open(node.router(), request, context)
                .thenApply(ProducerSessions::session)
                .thenApply(
                    opened -> OpenProducerResponse.newBuilder().setProducer(opened).build()));
  }

  public RequestStream<PublishStreamRequest> publishStream(
      Admission call, ResponseStream<PublishStreamResponse> responses) {
    var stream = call.exchange(PublishStreamRequest.getDescriptor(), responses);
    return new PublishStreamCall(node, stream).begin();
  }
}
