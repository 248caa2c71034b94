package io.flotilla.node.broker.schedule;

import io.flotilla.node.broker.command.CommandSender;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.Retrying;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.core.schedule.ScheduledName;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.Proposal;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ScheduledRow;
import io.flotilla.proto.state.v1.ScheduledStage;
import io.flotilla.proto.v1.ScheduleStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One call that schedules or cancels an event. After partitions were added, the event's name (key
 * and id) maps to another partition, where a retry would store it twice. So the call first asks the
 * partitions that the name mapped to before. From then on, those reject nodes that still use an
 * older partition count. Commands are idempotent, and are retried after an unknown outcome.
 *
 * @param change has the action; an addition without an event only asks for an earlier attempt
 */
record ScheduleCall(
    Router router,
    CommandSender sender,
    TopicInfo topic,
    ScheduledName name,
    Proposal change,
    RequestContext context) {

  CompletableFuture<ScheduleStatus> run() {
    return new Retrying(context, true).run(this::attempt);
  }

  private CompletableFuture<ScheduleStatus> attempt() {
    MetadataImage image = router.image();
    TopicInfo now = image.existingTopic(topic.name(), topic.topicId());
    List<Integer> counts = new ArrayList<>();
    now.growths().forEach(growth -> counts.add(growth.before()));
    counts.add(now.partitionCount());
    Proposal.Builder routed = change.toBuilder();
    routed
        .getCommandBuilder()
        .getScheduleBuilder()
        .setName(name.hash())
        .setOwner(context.caller().owner())
        .getRouteBuilder()
        .setRecoveries(image.recoveries())
        .setPartitions(now.partitionCount());
    return ask(name.partitions(counts), routed.build());
  }

  private CompletableFuture<ScheduleStatus> ask(List<Integer> partitions, Proposal routed) {
    if (partitions.isEmpty()) {
      throw FlotillaException.invalid("the event is not scheduled");
    }
    PartitionId id = new PartitionId(topic.topicId(), partitions.get(0));
    boolean asks = routed.getCommand().getSchedule().hasAdd() && !routed.hasEvent();
    Proposal.Builder request = routed.toBuilder();
    request.getCommandBuilder().setPartitionId(id.toLong());
    request.getCommandBuilder().getScheduleBuilder().setKnownOnly(asks || partitions.size() > 1);
    if (partitions.size() > 1 && routed.getCommand().getSchedule().getRevision() == 0) {
      request.clearEvent(); // It cannot replace anything.
    }
    return sender
        .sendOnce(request.build(), context)
        .thenApply(AppendOutcome::getSchedule)
        .thenCompose(outcome -> {
          if (outcome.hasRow()) {
            return CompletableFuture.completedFuture(status(id, outcome.getRow()));
          }
          return outcome.getStaleRoute()
              ? router.topics().fresh(context.account()).thenApply(image -> behind())
              : CompletableFuture.completedFuture(partitions.subList(1, partitions.size()))
                  .thenComposeAsync(rest -> ask(rest, routed), context.account());
        });
  }

  private ScheduleStatus behind() {
    throw FlotillaException.notLeader(
        "this node did not know all partitions of topic \"" + topic.name() + "\" yet", null);
  }

  private ScheduleStatus status(PartitionId id, ScheduledRow row) {
    ScheduleStatus.Builder status =
        ScheduleStatus.newBuilder()
            .setTopicId(id.topicId())
            .setPartition(id.partition())
            .setStateValue(row.getStageValue())
            .setDueUnixMs(row.getDueUnixMs());
    if (row.getStage() == ScheduledStage.SCHEDULED_STAGE_PUBLISHED) {
      status.setOffset(row.getOffset());
    }

    return status.build();
  }
}
