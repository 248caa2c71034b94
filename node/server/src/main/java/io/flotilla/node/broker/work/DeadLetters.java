package io.flotilla.node.broker.work;

import com.google.protobuf.ByteString;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.QuotaMeter;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.queue.AckId;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.AnswerKind;
import io.flotilla.proto.internal.v1.GrantedEvent;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.ReceivedEvent;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.proto.v1.PublishRequest;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies parked events to a worker's dead-letter topic, with that worker's permissions and quota.
 * The headers are those of Kafka's KIP-1191. Confined to the worker's serial executor.
 */
final class DeadLetters {
  private static final String HEADER = "__dlq.errors.";
  private static final Duration PUBLISH_MAX = Duration.ofSeconds(10);

  private final WorkContext node;
  private final String group;
  private final String topic;
  private final RequestContext context;
  private final Executor serial;
  private final Set<AckId> running = new HashSet<>();
  private @Nullable QuotaMeter quota;

  DeadLetters(WorkContext node, JoinWork join, RequestContext context, Executor serial) {
    this.node = node;
    this.group = join.getGroup();
    this.topic = join.getDeadLetterTopic();
    this.context = context;
    this.serial = serial;
  }

  /** Fails if the worker names a topic that cannot take dead letters. */
  CompletableFuture<?> check() {
    return topic.isEmpty() ? CompletableFuture.completedFuture(null) : find();
  }

  private CompletableFuture<TopicInfo> find() {
    context.caller().require(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, topic);
    return node.router()
        .topics()
        .find(topic, 0, 0, context.account())
        .thenApply(
            found -> {
              if (found.compacts()) {
                throw new FlotillaException(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "dead-letter topic \""
                        + topic
                        + "\" is compacted, so a key's next dead"
                        + " letter would delete its last: use cleanup=delete");
              }
              return found;
            });
  }

  /** Whether a lease is that of a dead letter, which the worker does not know of. */
  boolean has(AckId id) {
    return running.contains(id);
  }

  /** Publishes an event's copy. Then it passes the answer to its lease, on the serial executor. */
  void publish(AckId id, TopicInfo source, GrantedEvent event, Consumer<Answer.Builder> done) {
    running.add(id);
    int bytes = event.getSerializedSize();
    context.account().add(bytes);
    var unused =
        withinQuota(bytes)
            .thenCompose(checked -> find())
            .thenCompose(
                target ->
                    node.publish()
                        .publish(context.asking(PUBLISH_MAX), request(target, source, event)))
            .orTimeout(2 * PUBLISH_MAX.toMillis(), TimeUnit.MILLISECONDS)
            .whenComplete(
                (published, fault) ->
                    serial.execute(
                        () -> {
                          context.account().release(bytes);
                          running.remove(id);
                          done.accept(
                              fault == null
                                  ? WorkChecks.answer(AnswerKind.ANSWER_KIND_ACK)
                                  : nack(fault));
                        }));
  }

  private CompletableFuture<Void> withinQuota(int bytes) {
    if (quota == null) {
      quota = node.quotas().publishes(context);
    }
    if (quota.delayMs() > 0) {
      return CompletableFuture.failedFuture(
          new FlotillaException(
              ErrorReason.ERROR_REASON_QUOTA,
              "the worker's user is over its" + " quota for publishing"));
    }
    quota.passed(bytes);
    return CompletableFuture.completedFuture(null);
  }

  /** A copy that is too large is never cut. It waits for an operator. */
  private Answer.Builder nack(Throwable fault) {
    FlotillaException why = StatusMapper.rejection(fault);
    boolean tooLarge =
        why.reason() == ErrorReason.ERROR_REASON_EVENT_TOO_LARGE
            || why.reason() == ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
    return WorkChecks.nack("topic " + topic + ": " + why.getMessage()).setNoRetry(tooLarge);
  }

  private PublishRequest request(TopicInfo target, TopicInfo source, GrantedEvent granted) {
    ReceivedEvent event = granted.getEvent();
    Map<String, Object> added = new LinkedHashMap<>();
    added.put(HEADER + "topic", source.name());
    added.put(HEADER + "topic.id", source.topicId());
    added.put(HEADER + "partition", event.getPartition());
    added.put(HEADER + "offset", event.getOffset());
    added.put(HEADER + "append.time", event.getAppendTimeUnixMs());
    added.put(HEADER + "group", group);
    added.put(HEADER + "delivery.count", granted.getDeliveries());
    added.put(HEADER + "message", granted.getReason());
    Event.Builder copy = event.getEvent().toBuilder().clearHeaders();
    event.getEvent().getHeadersList().stream()
        .filter(header -> !added.containsKey(header.getKey()))
        .forEach(copy::addHeaders);
    added.forEach(
        (name, value) ->
            copy.addHeadersBuilder()
                .setKey(name)
                .setValue(ByteString.copyFromUtf8(value.toString())));
    if (copy.getTimestampUnixMs() < 0) { // A Kafka record may have none.
      copy.clearTimestampUnixMs();
    }
    return PublishRequest.newBuilder()
        .setTopic(topic)
        .setTopicId(target.topicId())
        .addEvents(copy)
        .build();
  }
}
