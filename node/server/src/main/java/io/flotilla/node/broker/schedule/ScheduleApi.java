package io.flotilla.node.broker.schedule;

import com.google.common.hash.Hashing;
import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.node.broker.access.Admission;
import io.flotilla.node.broker.command.CommandSender;
import io.flotilla.node.broker.publish.Repeats;
import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.EventTraces;
import io.flotilla.node.broker.request.FieldChecks;
import io.flotilla.node.broker.request.PageToken;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.topic.TopicsOnDemand;
import io.flotilla.node.core.metadata.SettingRules;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.core.schedule.ScheduledName;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.router.Router;
import io.flotilla.node.trace.TraceContext;
import io.flotilla.proto.internal.v1.Proposal;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.CancelScheduledRequest;
import io.flotilla.proto.v1.CancelScheduledResponse;
import io.flotilla.proto.v1.ListScheduledRequest;
import io.flotilla.proto.v1.ListScheduledResponse;
import io.flotilla.proto.v1.ScheduleEventRequest;
import io.flotilla.proto.v1.ScheduleEventResponse;
import io.flotilla.proto.v1.ScheduleStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Schedules, cancels and lists events that are published later. Thread-safe. */
public final class ScheduleApi {

  private static final int ID_CHARS_MAX = 200;

  private final Router router;
  private final TopicsOnDemand onDemand;
  private final PageToken pages;
  private final BatchLimits limits;
  private final LeaderSchedules leader;
  private final CommandSender sender;

  public ScheduleApi(
      TopicsOnDemand onDemand, PageToken pages, LeaderSchedules leader, CommandSender sender) {
    this.sender = sender;
    this.router = leader.router();
    this.onDemand = onDemand;
    this.pages = pages;
    this.limits = leader.limits();
    this.leader = leader;
  }

  public CompletableFuture<ScheduleEventResponse> scheduleEvent(
      Admission call, ScheduleEventRequest request) {
    return call.serve(
        request,
        context -> {
          check(request);
          var found =
              onDemand
                  .require(request.getTopic(), request.getTopicId(), context)
                  .thenCompose(there -> find(request.getTopic(), request.getTopicId(), context));
          return context
              .compose(found, topic -> schedule(request, topic, context))
              .thenApply(status -> ScheduleEventResponse.newBuilder().setStatus(status).build());
        });
  }

  private void check(ScheduleEventRequest request) {
    checkId(request.getId());
    if (!request.hasEvent()) {
      throw FlotillaException.invalid("event is required");
    }
    BatchCodec.checkEvent(request.getEvent(), limits.widest());
    if (request.getDueCase() == ScheduleEventRequest.DueCase.DUE_NOT_SET) {
      throw FlotillaException.invalid("publish_at_unix_ms or delay_ms is required");
    }
    FieldChecks.zeroTo(
        "publish_at_unix_ms", request.getPublishAtUnixMs(), BatchLimits.TIMESTAMP_MS_MAX);
    FieldChecks.zeroTo("delay_ms", request.getDelayMs(), SettingRules.RETENTION_MS_MAX);
  }

  private static void checkId(String id) {
    int chars = id.codePointCount(0, id.length());
    if (chars < 1 || chars > ID_CHARS_MAX) {
      throw FlotillaException.invalid(
          "id must have 1 to " + ID_CHARS_MAX + " characters, had " + chars);
    }
  }

  private CompletableFuture<ScheduleStatus> schedule(
      ScheduleEventRequest request, TopicInfo topic, RequestContext context) {
    Event event = request.getEvent();
    Proposal.Builder change = Proposal.newBuilder().setDelayMs(request.getDelayMs());
    change
        .getCommandBuilder()
        .getScheduleBuilder()
        .setRevision(request.getRevision())
        .getAddBuilder()
        .setRequestHash(hash(request))
        .setDueUnixMs(request.getPublishAtUnixMs())
        .setId(request.getId())
        .setUser(context.user());
    var name = new ScheduledName(request.getId(), event.hasKey() ? event.getKey() : null);
    return CompletableFuture.completedFuture(event)
        .thenApply(sent -> checked(sent, topic, context))
        .thenCompose(checked -> send(topic, name, change.clone().setEvent(checked), context))
        .exceptionallyCompose(fault ->
            Repeats.isRefusal(fault)
                ? Repeats.storedOr(fault, send(topic, name, change, context))
                : CompletableFuture.failedFuture(fault));
  }

  private Event checked(Event event, TopicInfo topic, RequestContext context) {
    leader.intake().check(topic, List.of(event));
    BatchCodec.checkEvent(event, topic.limits(limits));
    if (event.getSerializedSize() > BatchLimits.LARGE_BYTES) {
      context.account().reserve(2L * event.getSerializedSize()); // It is encoded and compressed.
    }
    TraceContext trace = context.trace();
    int bytesMax = Math.min(limits.batchBytesMax(), topic.messageBytesMax());
    return trace == null ? event : EventTraces.with(trace, List.of(event), limits, bytesMax).get(0);
  }

  /** Leaves out what a retry may change. */
  private static long hash(ScheduleEventRequest request) {
    byte[] sent = request.toBuilder().clearTopic().clearTopicId().build().toByteArray();
    return Hashing.sha256().hashBytes(sent).asLong();
  }

  public CompletableFuture<CancelScheduledResponse> cancelScheduled(
      Admission call, CancelScheduledRequest request) {
    return call.serve(
        request,
        context -> {
          checkId(request.getId());
          FieldChecks.zeroTo("the size of key", request.getKey().size(), limits.keyBytesMax());
          return find(request.getTopic(), request.getTopicId(), context)
              .thenCompose(topic -> cancel(request, topic, context))
              .thenApply(status -> CancelScheduledResponse.newBuilder().setStatus(status).build());
        });
  }

  private CompletableFuture<ScheduleStatus> cancel(
      CancelScheduledRequest request, TopicInfo topic, RequestContext context) {
    Proposal.Builder change = Proposal.newBuilder();
    change
        .getCommandBuilder()
        .getScheduleBuilder()
        .setRevision(request.getRevision())
        .getRemoveBuilder();
    var name = new ScheduledName(request.getId(), request.hasKey() ? request.getKey() : null);
    return send(topic, name, change, context);
  }

  private CompletableFuture<ScheduleStatus> send(
      TopicInfo topic, ScheduledName name, Proposal.Builder change, RequestContext context) {
    Caller caller = context.caller();
    FieldChecks.notNegative("revision", change.getCommand().getSchedule().getRevision());
    change
        .getCommandBuilder()
        .getScheduleBuilder()
        .setAnyOwner(caller.may(Operation.OPERATION_DELETE, Resource.RESOURCE_TOPIC, topic.name()));
    return new ScheduleCall(router, sender, topic, name, change.build(), context)
        .run()
        .exceptionallyAsync(
            fault -> {
              FlotillaException why = StatusMapper.rejection(fault);
              if (why.reason() == ErrorReason.ERROR_REASON_PERMISSION_DENIED) {
                // This error names the missing rule, and is written to the audit log.
                caller.require(Operation.OPERATION_DELETE, Resource.RESOURCE_TOPIC, topic.name());
              }
              throw why;
            },
            context.account());
  }

  public CompletableFuture<ListScheduledResponse> listScheduled(
      Admission call, ListScheduledRequest request) {
    return call.serve(
        request,
        context -> {
          ScheduledPage page = ScheduledPage.of(request, pages);
          return find(request.getTopic(), request.getTopicId(), context)
              .thenCompose(topic -> page.read(leader, topic, context));
        });
  }

  private CompletableFuture<TopicInfo> find(String topic, long topicId, RequestContext context) {
    return router.topics().find(topic, topicId, 0, context.account());
  }
}
