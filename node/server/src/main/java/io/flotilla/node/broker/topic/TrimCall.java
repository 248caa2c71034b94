package io.flotilla.node.broker.topic;

import static java.util.Objects.requireNonNull;

import io.flotilla.node.broker.read.StartPositions;
import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.Retrying;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.router.LeaderCall;
import io.flotilla.node.router.Router;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.TrimPartitionRequest;
import io.flotilla.proto.v1.TrimPartitionResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One TrimPartition call, run on the partition's leader: locally, or forwarded. It is idempotent,
 * so calls with an unknown outcome are retried.
 */
record TrimCall(
    Router router, BackupFirst backup, TrimPartitionRequest request, RequestContext context) {

  /** The value of before_offset that trims all existing events. */
  private static final long HIGH_WATERMARK = -1;

  CompletableFuture<TrimPartitionResponse> run() {
    if (request.getBeforeOffset() < HIGH_WATERMARK) {
      throw FlotillaException.invalid(
          "before_offset is "
              + request.getBeforeOffset()
              + "; allowed are 0 to the high watermark, and -1 = the high watermark");
    }
    return router
        .topics()
        .find(request.getTopic(), request.getTopicId(), request.getPartition(), context.account())
        .thenCompose(this::trim);
  }

  private CompletableFuture<TrimPartitionResponse> trim(TopicInfo topic) {
    PartitionId id = topic.partition(request.getPartition());
    if (!topic.deletes()) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_POLICY_VIOLATION,
          "topic \""
              + topic.name()
              + "\" has cleanup=compact: events are removed only by compaction");
    }
    long before = request.getBeforeOffset();
    if (request.getSkipBackup() || !backup.covers(topic)) {
      return trim(topic, id, before);
    }
    // Events that arrive during the backup are not in it, so they must stay.
    return offset(topic, id, StartFrom.START_FROM_LATEST)
        .thenCompose(
            end ->
                before <= end
                    ? trim(topic, id, before == HIGH_WATERMARK ? end : before)
                    : offset(topic, id, StartFrom.START_FROM_EARLIEST)
                        .thenApply(
                            start -> {
                              throw FlotillaException.outOfRange(before, start, end);
                            }));
  }

  private CompletableFuture<Long> offset(TopicInfo topic, PartitionId id, StartFrom kind) {
    Position position = Position.newBuilder().setKind(kind).build();
    return new StartPositions(router)
        .exact(topic, List.of(id.partition()), position, context)
        .thenApply(offsets -> requireNonNull(offsets.get(id.partition())));
  }

  private CompletableFuture<TrimPartitionResponse> trim(
      TopicInfo topic, PartitionId id, long before) {
    // Use the id, so that a retry cannot trim a recreated topic with the same name.
    TrimPartitionRequest exact =
        request.toBuilder()
            .setTopicId(topic.topicId())
            .setBeforeOffset(before)
            .setSkipBackup(backup.backups().runs())
            .build();
    LeaderCall call = new LeaderCall(router, context.direct());
    return backup
        .run(request.getSkipBackup() ? List.of() : List.of(topic), context)
        .thenCompose(
            savedMs ->
                new Retrying(context, true)
                    .run(
                        () ->
                            call.onLeader(
                                id, local -> here(local, before), node -> there(node, exact)))
                    .thenApply(
                        trimmed ->
                            trimmed.toBuilder()
                                .setRestorableAtUnixMs(savedMs)
                                .setRestorableUntilUnixMs(backup.restorableUntil(topic))
                                .build()));
  }

  private CompletableFuture<TrimPartitionResponse> there(int node, TrimPartitionRequest exact) {
    var stub = AdminServiceGrpc.newFutureStub(router.channels().to(node, context.payer()));
    return PeerCalls.future(context.toPeer(stub).trimPartition(exact));
  }

  private CompletableFuture<TrimPartitionResponse> here(Partition local, long before) {
    CompletableFuture<Long> start =
        before == HIGH_WATERMARK
            ? local.end().thenComposeAsync(local::trim, context.account())
            : local.trim(before);
    return start.thenApply(at -> TrimPartitionResponse.newBuilder().setLogStartOffset(at).build());
  }
}
