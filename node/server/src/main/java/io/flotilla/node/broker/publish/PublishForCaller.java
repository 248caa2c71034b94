package io.flotilla.node.broker.publish;

import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import java.util.concurrent.CompletableFuture;

/**
 * Publishes on behalf of another call, with its caller's permissions: a worker's dead letters, for
 * example. That call must count the bytes against the quota. Thread-safe.
 */
public record PublishForCaller(PublishApi api) {
  /** Throws PERMISSION_DENIED unless the caller may write the topic. */
  public CompletableFuture<PublishResponse> publish(
      RequestContext context, PublishRequest request) {
    context
        .caller()
        .require(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, request.getTopic());
    return new PublishCall(api.node, api.unaryProxies, context).run(request);
  }
}
