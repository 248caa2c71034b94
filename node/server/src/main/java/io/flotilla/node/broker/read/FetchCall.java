package io.flotilla.node.broker.read;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.broker.request.EventTraces;
import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.Retrying;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.NotLoaded;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.partition.ReadResult;
import io.flotilla.node.partition.Waiter;
import io.flotilla.node.router.LeaderCall;
import io.flotilla.node.router.Router;
import io.flotilla.node.trace.Traces;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One unary Fetch call: reads from the local replica, or from a node that has one. At the end of
 * the log it waits for new events (long poll), without blocking a thread. The requested wait time
 * and the deadline limit the wait.
 */
record FetchCall(
    Router router,
    BatchLimits limits,
    StartPositions positions,
    RequestContext context,
    Traces traces) {
  /** A call that waits for the bucket checks this often whether it has ended. */
  private static final long CHECK_MS = 500;

  CompletableFuture<FetchResponse> run(FetchRequest request) {
    ReadChecks.fetch(request);
    return router
        .topics()
        .find(request.getTopic(), request.getTopicId(), request.getPartition(), context.account())
        .thenCompose(topic -> fetch(topic, request));
  }

  private CompletableFuture<FetchResponse> fetch(TopicInfo topic, FetchRequest request) {
    PartitionId id = topic.partition(request.getPartition());
    LeaderCall call = new LeaderCall(router, context.direct());
    return new Retrying(context, true)
        .run(
            () ->
                call.onReplica(
                    id, local -> here(local, topic, request), node -> there(node, id, request)))
        .thenApply(
            read -> {
              // The caller may have lost its permission during the wait.
              context
                  .caller()
                  .require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic.name());
              return read;
            });
  }

  private CompletableFuture<FetchResponse> here(
      Partition local, TopicInfo topic, FetchRequest request) {
    return positions
        .resolve(
            topic,
            Map.of(
                local.id().partition(),
                StartPositions.at(request.getOffset(), request.getHistory())),
            context)
        .thenCompose(valid -> awaitData(local, request))
        .thenCompose(
            there -> awaitBucket(local, request, context.asking(context.left().dividedBy(2))))
        .thenCompose(
            ready ->
                new UnaryTurn<>(
                        context.account().readCapacity().served(),
                        context.account(),
                        () -> CompletableFuture.completedFuture(read(local, request)),
                        read -> bytes(read, request),
                        read -> respond(read, local, request))
                    .run());
  }

  private CompletableFuture<FetchResponse> there(int node, PartitionId id, FetchRequest request) {
    FetchRequest forwarded = request.toBuilder().setTopicId(id.topicId()).build();
    var stub = ConsumerServiceGrpc.newFutureStub(router.channels().to(node, context.payer()));
    return new UnaryTurn<>(
            context.account().readCapacity().relayed(),
            context.account(),
            () -> PeerCalls.future(context.toPeer(stub).fetch(forwarded)),
            FetchResponse::getSerializedSize,
            response -> response)
        .run();
  }

  private CompletableFuture<Void> awaitData(Partition local, FetchRequest request) {
    long waitMs = Math.min(request.getMaxWaitMs(), context.left().toMillis() / 2);
    if (waitMs <= 0 || request.getOffset() < local.highWatermark()) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> there = new CompletableFuture<>();
    Waiter waiter = local.awaitBeyond(request.getOffset(), () -> there.complete(null));
    return there
        .completeOnTimeout(null, waitMs, TimeUnit.MILLISECONDS)
        .whenComplete((done, thrown) -> waiter.cancel());
  }

  /** Evicted events exist, so the call waits for them whatever its max_wait_ms is. */
  private CompletableFuture<Void> awaitBucket(
      Partition local, FetchRequest request, RequestContext waiting) {
    try {
      if (local.isEvicted(request.getOffset())) {
        var unused = local.read(request.getOffset(), 1, context.user());
      }
    } catch (NotLoaded loading) {
      long ms = Math.min(CHECK_MS, waiting.left().toMillis());
      if (ms > 0 && context.isWanted()) {
        return loading
            .awaitAtMost(ms)
            .thenComposeAsync(woken -> awaitBucket(local, request, waiting), context.account());
      }
    }
    return CompletableFuture.completedFuture(null);
  }

  private ReadResult read(Partition local, FetchRequest request) {
    if (local.refusesReaders()) {
      router.image().existingTopic(request.getTopic(), local.id().topicId());
      throw FlotillaException.notLeader("the replica on this node was closed, or is stale", null);
    }
    int bytesMax = bytesMax(request);
    context.account().reserve(bytesMax);
    ReadFormat format =
        ReadFormat.of(!request.getEncoded() || request.getAcceptLeaderCompression(), false);
    ReadResult read;
    try {
      read = format.read(local, request.getOffset(), bytesMax, context);
    } catch (NotLoaded loading) {
      if (request.getMaxWaitMs() == 0) {
        throw loading.late(); // Such a caller may take an empty response for the end.
      }
      read =
          new ReadResult(
              List.of(), request.getOffset(), local.highWatermark(), local.logStartOffset());
    }
    context.account().release(bytesMax); // The response is charged with its true size.
    return read;
  }

  private static int bytesMax(FetchRequest request) {
    int asked = request.getMaxBytes() == 0 ? Fetches.READ_BYTES : request.getMaxBytes();
    return Math.min(asked, Fetches.READ_BYTES_MAX);
  }

  /** The estimated memory of the response. Decoding stops soon after the limit of a read. */
  private static long bytes(ReadResult read, FetchRequest request) {
    long decoded = 0;
    for (StoredBatch batch : request.getEncoded() ? List.<StoredBatch>of() : read.batches()) {
      decoded += decoded < Fetches.READ_BYTES_MAX ? BatchReader.inflatedBytes(batch) : 0;
    }
    return FetchRelay.bytes(read.batches()) + decoded;
  }

  private FetchResponse respond(ReadResult read, Partition local, FetchRequest request) {
    FetchResponse.Builder response =
        FetchResponse.newBuilder()
            .setTopicId(local.id().topicId())
            .setHighWatermark(read.highWatermark())
            .setLogStartOffset(read.logStartOffset());
    Delivery delivery = new Delivery(local.traffic());
    if (request.getEncoded()) {
      delivery.batches(read.batches());
      return endingAt(read.nextOffset(), response.addAllBatches(read.batches()), local, request);
    }
    BatchReader batches =
        new BatchReader(
            local.id().partition(),
            read.batches(),
            request.getOffset(),
            Long.MAX_VALUE,
            limits,
            context.account()::reserve);
    EventChunk chunk = batches.next(bytesMax(request), Long.MAX_VALUE);
    context.account().reserve(BatchReader.objectBytes(chunk));
    delivery.events(chunk.events());
    EventTraces.delivered(traces, request.getTopic(), "", chunk.events());
    response.addAllEvents(chunk.events()).addAllSkipped(chunk.skipped());
    return endingAt(
        batches.hasNext() ? batches.position() : read.nextOffset(), response, local, request);
  }

  private static FetchResponse endingAt(
      long next, FetchResponse.Builder response, Partition local, FetchRequest request) {
    long history = local.histories().before(next); // 0 if this replica is behind the reader
    return response
        .setNextOffset(next)
        .setHistory(history == 0 ? request.getHistory() : history)
        .build();
  }
}
