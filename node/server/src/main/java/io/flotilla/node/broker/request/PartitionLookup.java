package io.flotilla.node.broker.request;

import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.TopicName;
import io.flotilla.node.router.Router;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Authorizes and finds the partitions of a request in which each partition can fail separately.
 * Checks the permission once for each topic. Not thread-safe.
 */
public final class PartitionLookup {

  private final Router router;
  private final RequestContext context;
  private final Operation operation;
  private final Map<String, CompletableFuture<String>> permitted = new HashMap<>();

  public PartitionLookup(Router router, RequestContext context, Operation operation) {
    this.router = router;
    this.context = context;
    this.operation = operation;
  }

  /** The topic, which has this partition. Never throws. Succeeds at once, or on a call thread. */
  public CompletableFuture<TopicInfo> find(String topic, int partition) {
    return permitted
        .computeIfAbsent(
            topic, name -> CompletableFuture.completedFuture(name).thenApply(this::permit))
        .thenCompose(name -> router.topics().find(name, 0, partition, context.account()))
        .thenApply(
            found -> {
              var unused = found.partition(partition); // Throws if there is none.
              return found;
            });
  }

  private String permit(String topic) {
    try {
      TopicName.check(topic);
    } catch (FlotillaException invalid) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND, String.valueOf(invalid.getMessage()));
    }
    context.caller().require(operation, Resource.RESOURCE_TOPIC, topic);
    return topic;
  }
}
