package io.flotilla.node.broker.read;

import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.Retrying;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.core.log.Histories;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.router.LeaderCall;
import io.flotilla.node.router.Router;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.ListOffsetsResponse;
import io.flotilla.proto.v1.ListedOffset;
import io.flotilla.retry.ErrorClass;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Resolves positions to offsets on the partition leaders. This is linearizable, since a leader
 * first confirms its leadership with a majority. Remote partitions are queried with one call per
 * node. Failed lookups are retried until the deadline. Thread-safe.
 */
public record OffsetLookup(Router router) {

  /**
   * The offset of the position in each partition. It is absent only for a time after the last
   * event.
   */
  public CompletableFuture<Map<Integer, ListedOffset>> list(
      TopicInfo topic, Collection<Integer> partitions, Position position, RequestContext context) {
    return list(topic, partitions, position, context, new ConcurrentHashMap<>());
  }

  /** Like {@link #list}, but at the deadline it returns the offsets found so far, if any. */
  CompletableFuture<Map<Integer, ListedOffset>> listReachable(
      TopicInfo topic, Collection<Integer> partitions, Position position, RequestContext context) {
    Map<Integer, ListedOffset> found = new ConcurrentHashMap<>();
    return list(topic, partitions, position, context, found)
        .exceptionallyCompose(fault ->
            !found.isEmpty() && ErrorClass.isTransient(StatusMapper.rejection(fault).reason())
                ? CompletableFuture.completedFuture(found)
                : CompletableFuture.failedFuture(fault));
  }

  private CompletableFuture<Map<Integer, ListedOffset>> list(
      TopicInfo topic,
      Collection<Integer> partitions,
      Position position,
      RequestContext context,
      Map<Integer, ListedOffset> found) {
    LeaderCall call = new LeaderCall(router, context.direct());
    Supplier<CompletableFuture<List<Void>>> attempt =
        () -> {
          List<PartitionId> missing =
              partitions.stream()
                  .filter(partition -> !found.containsKey(partition))
                  .map(partition -> new PartitionId(topic.topicId(), partition))
                  .toList();
          Map<PartitionId, CompletableFuture<ListedOffset>> asked =
              call.onLeaders(
                  missing,
                  led ->
                      context.compose(led.end(), end -> responseFor(led, position, end, context)),
                  (node, ids) -> there(node, topic, ids, position, context));
          return PeerCalls.all(
              asked.values().stream()
                  .map(one -> one.thenAccept(at -> found.put(at.getPartition(), at)))
                  .toList());
        };
    return context
        .toPartitions(partitions.size(), () -> new Retrying(context, true).run(attempt))
        .thenApply(done -> found);
  }

  private static CompletableFuture<ListedOffset> responseFor(
      Partition local, Position position, long end, RequestContext context) {
    ListedOffset.Builder response = ListedOffset.newBuilder().setPartition(local.id().partition());
    response.setStableOffset(local.bounds().stable());
    response.setLocalStartOffset(local.cachedState().getLocalStartOffset());
    response.setMaxTimestampUnixMs(local.state().getMaxTimestampUnixMs());
    Histories histories = local.histories();
    response.setStableHistory(histories.before(response.getStableOffset()));
    CompletableFuture<?> searched = CompletableFuture.completedFuture(null);
    switch (position.getKind()) {
      case START_FROM_EARLIEST -> response.setOffset(local.logStartOffset());
      case START_FROM_LATEST -> {
        long timeMs = position.getTimeUnixMs();
        response.setOffset(end);
        if (timeMs != 0) {
          Partition.TimeLookups lookups = context.lookups(local);
          searched =
              lookups
                  .endAt(timeMs, end)
                  .thenApply(response::setOffset)
                  .thenCompose(then -> lookups.lostFrom(then.getOffset(), end))
                  .thenAccept(lost -> lost.ifPresent(response::setLostFromOffset));
        }
      }
      case START_FROM_OFFSET -> {
        long offset = position.getOffset();
        if (!histories.contain(offset, position.getHistory())) {
          throw histories.lost(offset, position.getHistory());
        }
        if (offset < local.logStartOffset() || offset > end) {
          throw histories.outOfRange(offset, local.logStartOffset(), end);
        }
        response.setOffset(offset);
      }
      case START_FROM_TIME ->
          searched =
              context
                  .lookups(local)
                  .firstAtOrAfter(position.getTimeUnixMs(), context)
                  .thenAccept(found ->
                      found.ifPresent(hit ->
                          response.setOffset(hit.offset()).setTimestampUnixMs(hit.timestampMs())));
      case START_FROM_UNSPECIFIED, UNRECOGNIZED -> ReadChecks.position(position);
    }
    return searched.thenApply(
        done -> response.setHistory(histories.before(response.getOffset())).build());
  }

  private CompletableFuture<List<ListedOffset>> there(
      int node, TopicInfo topic, List<PartitionId> ids, Position position, RequestContext context) {
    ListOffsetsRequest.Builder request =
        ListOffsetsRequest.newBuilder()
            .setTopic(topic.name())
            .setTopicId(topic.topicId())
            .setPosition(position);
    ids.forEach(id -> request.addPartitions(id.partition()));
    var stub =
        context.toPeer(
            ConsumerServiceGrpc.newFutureStub(router.channels().to(node, context.payer())));
    return PeerCalls.future(stub.listOffsets(request.build()))
        .thenApply(ListOffsetsResponse::getOffsetsList);
  }
}
