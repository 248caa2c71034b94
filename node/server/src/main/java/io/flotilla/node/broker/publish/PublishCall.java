package io.flotilla.node.broker.publish;

import com.google.common.collect.Maps;
import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.Murmur2;
import io.flotilla.node.broker.intake.Encoding;
import io.flotilla.node.broker.request.EventTraces;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.Retrying;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import io.flotilla.node.router.ProducerIdentity;
import io.flotilla.node.router.Router;
import io.flotilla.node.trace.TraceContext;
import io.flotilla.node.trace.TraceSpan;
import io.flotilla.node.trace.Traces;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.PartitionOffset;
import io.flotilla.proto.v1.Ack;
import io.flotilla.proto.v1.PublishBatch;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One unary Publish call: validates the request, distributes the events over partitions, and
 * appends each part on its leader. Returns the positions in the order of the request. Nothing is
 * appended unless all events pass the rules, and all parts could be encoded. Errors that wrote
 * nothing are retried until the deadline. An unknown outcome is retried only if a sequence makes
 * that safe. One instance per call.
 */
public final class PublishCall {

  /**
   * Fibonacci hashing: even requests with exactly as many events as there are partitions are spread
   * over all partitions.
   */
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  private static final int PARTITIONS_TRIED_MAX = 64;

  /** An error must fit into gRPC's headers. */
  private static final int PARTITIONS_NAMED_MAX = 200;

  private static final String STORED_PARTITIONS = "stored_partitions";

  private final BatchAppend.Sender sender;
  private final PublishProxies proxies;
  private final Router router;
  private final BatchLimits limits;
  private final Traces traces;
  private final RequestContext context;

  /**
   * @param proxies the streams that all unary calls share
   */
  PublishCall(PublishContext node, PublishProxies proxies, RequestContext context) {
    this.sender = new BatchAppend.Sender(node, context, context.account(), false);
    this.proxies = proxies;
    this.router = node.router();
    this.limits = node.limits();
    this.traces = node.traces();
    this.context = context;
  }

  CompletableFuture<PublishResponse> run(PublishRequest request) {
    PublishChecks.check(request, limits.widest());
    CompletableFuture<Void> there =
        sender.node().onDemand().require(request.getTopic(), request.getTopicId(), context);
    if (request.hasProducer()) {
      // Afterwards, this node knows all partitions that the topic had when the id was given out.
      there =
          there.thenCompose(known ->
              new Retrying(context, true).run(() -> router.producerIds().check(producer(request))));
    }
    return there.isDone()
        ? there.thenCompose(known -> publish(request))
        : there.thenComposeAsync(created -> publish(request), context.account());
  }

  private ProducerIdentity producer(PublishRequest request) {
    return ProducerSessions.presented(request.getProducer(), context.caller());
  }

  private CompletableFuture<PublishResponse> publish(PublishRequest request) {
    return router
        .topics()
        .find(request.getTopic(), request.getTopicId(), request.getPartition(), context.account())
        .thenCompose(topic -> publish(request, topic));
  }

  private CompletableFuture<PublishResponse> publish(PublishRequest request, TopicInfo topic) {
    if (request.getSerializedSize() > BatchLimits.LARGE_BYTES) {
      context.account().reserve(request.getSerializedSize()); // The batches are a copy.
    }
    List<Event> events =
        Encoding.complete(
            request.getEventsList(), Time.SYSTEM.unixMs(), context.trace(), topic, limits);
    int count =
        request.hasProducer()
            ? topic.partitionCountFor(producer(request).serial(router.image().producers()))
            : topic.partitionCount();
    int[] placed = place(request, topic, events, count);
    Map<Integer, List<Event>> shares = new LinkedHashMap<>();
    for (int i = 0; i < placed.length; i++) {
      shares.computeIfAbsent(placed[i], p -> new ArrayList<>()).add(events.get(i));
    }
    Map<Integer, EventBatch> encoded = new LinkedHashMap<>();
    try {
      sender.node().intake().check(topic, events);
      shares.forEach(
          (partition, share) -> encoded.put(partition, Encoding.encode(topic, share, limits)));
    } catch (FlotillaException refusal) {
      if (!request.hasProducer()) {
        throw refusal;
      }
      return storedOr(refusal, request, topic, placed, shares);
    }
    if (strandsKeys(request, topic, count)) {
      return storedOr(outdated(topic), request, topic, placed, shares)
          .exceptionallyCompose(fault ->
              // A new producer would repeat the stored parts, so this one finishes the request.
              StatusMapper.rejection(fault).metadata().containsKey(STORED_PARTITIONS)
                  ? send(request, topic, placed, encoded, TraceSpan.NONE, null)
                  : CompletableFuture.failedFuture(fault));
    }
    TraceContext parent =
        context.trace() == null && traces.on() ? EventTraces.sampled(events) : context.trace();
    TraceSpan span = traces.publish(parent, topic.name(), events.size());
    return send(request, topic, placed, encoded, span, null);
  }

  /** With an earlier partition count, keys would go where no other producer's tombstone does. */
  private boolean strandsKeys(PublishRequest request, TopicInfo topic, int count) {
    return count < topic.partitionCount()
        && !request.hasPartition()
        && topic.compacts()
        && router.image().featureLevel() >= FeatureLevel.SAFE_DEFAULTS;
  }

  private static FlotillaException outdated(TopicInfo topic) {
    return new FlotillaException(
        ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER,
        "the compacted topic \"%s\" has got partitions since this producer was opened"
            .formatted(topic.name()));
  }

  /** Stores nothing, but answers a retry of what is stored. */
  private CompletableFuture<PublishResponse> storedOr(
      FlotillaException refusal,
      PublishRequest request,
      TopicInfo topic,
      int[] placed,
      Map<Integer, List<Event>> shares) {
    Map<Integer, EventBatch> counts =
        Maps.transformValues(
            shares, share -> EventBatch.newBuilder().setEventCount(share.size()).build());
    return send(request, topic, placed, counts, TraceSpan.NONE, refusal);
  }

  /**
   * @param refusal if the parts only ask whether they are stored: the error unless all are
   */
  private CompletableFuture<PublishResponse> send(
      PublishRequest request,
      TopicInfo topic,
      int[] placed,
      Map<Integer, EventBatch> parts,
      TraceSpan span,
      @Nullable FlotillaException refusal) {
    PublishBatch.Builder batch = batch(request, topic, span);
    List<CompletableFuture<Ack>> running = new ArrayList<>();
    parts.forEach((partition, content) ->
        running.add(
            append(topic, batch.setPartition(partition).setEncoded(content).build(), span)));
    CompletableFuture<Void> all =
        CompletableFuture.allOf(running.toArray(CompletableFuture<?>[]::new));
    AppendTrace.endWith(span, all);
    return all.handle((done, fault) -> {
      if (fault != null) {
        throw namingStored(
            refusal == null
                ? StatusMapper.rejection(fault)
                : Repeats.unansweredOr(refusal, running),
            running);
      }
      return responseFor(topic, placed, running);
    });
  }

  /** A request is not atomic across partitions, so its error says which parts need no retry. */
  private static FlotillaException namingStored(
      FlotillaException why, List<CompletableFuture<Ack>> parts) {
    String stored =
        parts.stream()
            .filter(part -> !part.isCompletedExceptionally())
            .map(part -> Integer.toString(part.join().getPartition()))
            .limit(PARTITIONS_NAMED_MAX)
            .collect(Collectors.joining(","));
    if (stored.isEmpty()) {
      return why;
    }
    Map<String, String> metadata = new HashMap<>(why.metadata());
    metadata.put(STORED_PARTITIONS, stored);
    String message = why.getMessage() + "; the request's events are stored only in some partitions";
    return new FlotillaException(why.reason(), message, metadata, why.leader(), why.retryAfter());
  }

  /** A random partition for events without a key. It has a leader, if one of a few tries does. */
  public static int anyOnline(Router router, TopicInfo topic) {
    for (int tries = 1; ; tries++) {
      int partition = ThreadLocalRandom.current().nextInt(topic.partitionCount());
      if (tries == PARTITIONS_TRIED_MAX || !router.isOffline(topic.partition(partition))) {
        return partition;
      }
    }
  }

  public static int partitionOf(Event event, int count, int keyless) {
    return event.hasKey() ? Murmur2.partition(event.getKey().toByteArray(), count) : keyless;
  }

  /** The partition of each event. A retry of a request with a sequence gets the same partitions. */
  private int[] place(PublishRequest request, TopicInfo topic, List<Event> events, int count) {
    int[] placed = new int[events.size()];
    int keyless =
        request.hasProducer()
            ? Math.floorMod(
                Long.hashCode(
                    (request.getProducer().getProducerId() + request.getFirstSequence()) * SPREAD),
                count)
            : anyOnline(router, topic);
    for (int i = 0; i < placed.length; i++) {
      Event event = events.get(i);
      placed[i] =
          request.hasPartition() ? request.getPartition() : partitionOf(event, count, keyless);
    }
    return placed;
  }

  /** What the batches of all partitions have in common. */
  private PublishBatch.Builder batch(PublishRequest request, TopicInfo topic, TraceSpan span) {
    PublishBatch.Builder batch =
        PublishBatch.newBuilder().setTopic(topic.name()).setTopicId(topic.topicId());
    TraceContext trace = span.recorded() ? span.context() : context.trace();
    if (trace != null) {
      batch.setTraceparent(trace.header());
    }
    if (request.hasProducer()) {
      batch
          .setProducer(ProducerSessions.session(producer(request)))
          .setFirstSequence(request.getFirstSequence())
          .setFingerprint(Repeats.fingerprint(request.getEventsList()))
          .setSequenceGaps(!request.hasPartition() || request.getSequenceGaps());
    }
    return batch;
  }

  private CompletableFuture<Ack> append(TopicInfo topic, PublishBatch batch, TraceSpan span) {
    ProducerIdentity producer =
        batch.hasProducer()
            ? ProducerSessions.presented(batch.getProducer(), context.caller())
            : null;
    return new Retrying(context, producer != null)
        .run(() ->
            new BatchAppend(sender, batch, producer, span, to -> proxies.send(to, context, batch))
                .start(CompletableFuture.completedFuture(topic))
                .result);
  }

  private static PublishResponse responseFor(
      TopicInfo topic, int[] placed, List<CompletableFuture<Ack>> done) {
    Map<Integer, Long> next = new HashMap<>();
    boolean duplicate = false;
    for (CompletableFuture<Ack> each : done) {
      Ack ack = each.join();
      next.put(ack.getPartition(), ack.getFirstOffset());
      duplicate |= ack.getDuplicate();
    }
    PublishResponse.Builder response =
        PublishResponse.newBuilder().setTopicId(topic.topicId()).setDuplicate(duplicate);
    for (int partition : placed) {
      long offset = next.merge(partition, 1L, Long::sum) - 1;
      response.addPositions(PartitionOffset.newBuilder().setPartition(partition).setOffset(offset));
    }
    return response.build();
  }
}
