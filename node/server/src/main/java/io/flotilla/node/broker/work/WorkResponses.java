package io.flotilla.node.broker.work;

import com.google.common.collect.Lists;
import io.flotilla.node.broker.member.MemberSession;
import io.flotilla.node.broker.member.MissingTopics;
import io.flotilla.node.broker.request.EventTraces;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.StreamWriter;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.queue.AckId;
import io.flotilla.proto.internal.v1.GrantedEvent;
import io.flotilla.proto.internal.v1.SessionJoined;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.AckIdList;
import io.flotilla.proto.v1.AckResult;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.proto.v1.Joined;
import io.flotilla.proto.v1.LeasedEvent;
import io.flotilla.proto.v1.LeasedEvents;
import io.flotilla.proto.v1.WorkResponse;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Writes the responses of a Work stream. The response Joined may be held back, but is always sent
 * before any other. Confined to the stream's serial executor.
 */
final class WorkResponses {
  private final WorkContext node;
  private final RequestContext context;
  private final StreamWriter<WorkResponse> writer;
  private final Executor serial;
  private JoinWork join = JoinWork.getDefaultInstance();
  private @Nullable Joined unsent;

  WorkResponses(
      WorkContext node,
      RequestContext context,
      StreamWriter<WorkResponse> writer,
      Executor serial) {
    this.node = node;
    this.context = context;
    this.writer = writer;
    this.serial = serial;
  }

  /** Keeps Joined until {@link #sendJoined}, or until another response. */
  void joined(JoinWork wanted, SessionJoined as) {
    join = wanted;
    unsent = MemberSession.describe(as);
  }

  boolean holdsJoined() {
    return unsent != null;
  }

  void sendJoined() {
    Joined joined = unsent;
    unsent = null;
    if (joined == null) {
      return;
    }
    writer.send(WorkResponse.newBuilder().setJoined(joined).build());
    if (!joined.getResumed()) {
      var unused =
          MissingTopics.of(join.getTopicsList(), node.router(), context.caller(), serial)
              .thenAcceptAsync(
                  missing -> {
                    if (missing.getTopicsCount() > 0) {
                      send(WorkResponse.newBuilder().setMissing(missing));
                    }
                  },
                  serial);
    }
  }

  void send(WorkResponse.Builder response) {
    sendJoined();
    writer.send(response.build());
  }

  void deliver(TopicInfo topic, long partitionId, List<GrantedEvent> events) {
    if (events.isEmpty()) {
      return;
    }
    LeasedEvents.Builder delivery = LeasedEvents.newBuilder();
    for (GrantedEvent event : events) {
      delivery.addEvents(
          LeasedEvent.newBuilder()
              .setAckId(AckId.of(partitionId, event.getLease()).text())
              .setTopic(topic.name())
              .setReceived(event.getEvent())
              .setDeliveryAttempt(event.getDeliveries() + 1));
    }
    var received = Lists.transform(events, GrantedEvent::getEvent);
    EventTraces.delivered(node.traces(), topic.name(), join.getGroup(), received);
    send(WorkResponse.newBuilder().setDelivery(delivery));
  }

  void results(List<AckId> ids, boolean accepted) {
    if (ids.isEmpty()) {
      return;
    }
    String why = "the lease has ended, or is not this worker's; the answer has changed nothing";
    result(
        Lists.transform(ids, AckId::text),
        accepted ? null : new FlotillaException(ErrorReason.ERROR_REASON_LEASE_EXPIRED, why));
  }

  void result(List<String> ids, @Nullable FlotillaException failure) {
    AckResult.Builder result = AckResult.newBuilder().addAllAckIds(ids);
    if (failure != null) {
      result.setFailure(StatusMapper.toFailure(failure));
    }
    send(WorkResponse.newBuilder().setResult(result));
  }

  void expired(List<AckId> ids) {
    if (!ids.isEmpty()) {
      var texts = AckIdList.newBuilder().addAllAckIds(Lists.transform(ids, AckId::text));
      send(WorkResponse.newBuilder().setExpired(texts));
    }
  }
}
