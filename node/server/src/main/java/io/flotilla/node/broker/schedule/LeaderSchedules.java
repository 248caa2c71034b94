package io.flotilla.node.broker.schedule;

import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.partition.ScheduleProposer;
import io.flotilla.node.router.LeaderCall;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.ProposeScheduleRequest;
import io.flotilla.proto.internal.v1.ProposeScheduleResponse;
import io.flotilla.proto.internal.v1.ReadScheduledRequest;
import io.flotilla.proto.internal.v1.ReadScheduledResponse;
import io.flotilla.proto.internal.v1.SchedulePeerServiceGrpc;
import io.flotilla.proto.state.v1.ScheduleCommand;
import io.flotilla.proto.state.v1.ScheduleOutcome;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * The part of the calls for scheduled events that runs on a partition's leader, for this node's
 * clients and for other nodes. Thread-safe.
 *
 * @param clockLagMs by how much the clock for due times may be behind; delays are that much longer
 */
public record LeaderSchedules(
    Router router, ScheduleProposer proposer, BatchLimits limits, LongSupplier clockLagMs) {

  /** Commits a command on the partition's leader, here or elsewhere. Makes one attempt. */
  CompletableFuture<ScheduleOutcome> propose(
      PartitionId id, ProposeScheduleRequest request, RequestContext context) {
    return new LeaderCall(router, context.direct())
        .onLeader(
            id,
            led -> propose(request),
            node -> PeerCalls.future(stub(node, context).proposeSchedule(request)))
        .thenApply(ProposeScheduleResponse::getOutcome);
  }

  SchedulePeerServiceGrpc.SchedulePeerServiceFutureStub stub(int node, RequestContext context) {
    var channel = router.channels().to(node, context.payer());
    return context.toPeer(SchedulePeerServiceGrpc.newFutureStub(channel));
  }

  /** Commits a command in a partition that this node leads. */
  public CompletableFuture<ProposeScheduleResponse> propose(ProposeScheduleRequest request) {

    Partition partition = led(request.getPartitionId());
    return proposer
        .propose(partition, nowMs -> command(partition, request, nowMs))
        .thenApply(outcome -> ProposeScheduleResponse.newBuilder().setOutcome(outcome).build());
  }

  /** The due time is taken from the clock that will publish the event. */
  private ScheduleCommand command(Partition partition, ProposeScheduleRequest request, long nowMs) {
    if (!request.hasEvent()) {
      return request.getCommand();
    }
    ScheduleCommand.Builder command = request.getCommand().toBuilder();
    long delayMs = request.getDelayMs() == 0 ? 0 : request.getDelayMs() + clockLagMs.getAsLong();
    long dueMs = Math.max(command.getAdd().getDueUnixMs(), nowMs + delayMs);
    Event event = request.getEvent();
    if (!event.hasTimestampUnixMs()) {
      event = event.toBuilder().setTimestampUnixMs(dueMs).build();
    }
    BatchCodec.checkEvent(event, limits);
    EventBatch batch = BatchCodec.encode(List.of(event), Compression.COMPRESSION_NONE);
    TopicInfo topic = router.image().topic(partition.id().topicId());
    boolean compresses = topic != null && topic.compresses();
    command
        .getAddBuilder()
        .setDueUnixMs(dueMs)
        .setBatch(compresses ? partition.compression().compress(batch) : batch);
    return command.build();
  }

  /** Reads waiting events of partitions that this node leads. Blocks on disk I/O. */
  public ReadScheduledResponse read(ReadScheduledRequest request) {
    List<Partition> led = request.getPartitionIdsList().stream().map(this::led).toList();
    return ScheduledPage.readLocal(led, request, limits);
  }

  private Partition led(long partitionId) {
    PartitionId id;
    try {
      id = PartitionId.of(partitionId);
    } catch (IllegalArgumentException e) {
      throw FlotillaException.invalid("partition id " + partitionId + " is not valid");
    }
    Partition partition = router.local(id);
    if (partition == null || !partition.leads()) {
      throw FlotillaException.notLeader(
          "this node does not lead " + router.image().nameOf(id), null);
    }
    return partition;
  }
}
