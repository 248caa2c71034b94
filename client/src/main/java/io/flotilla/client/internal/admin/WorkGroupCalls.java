package io.flotilla.client.internal.admin;

import io.flotilla.client.FailingEvent;
import io.flotilla.client.FailingEvent.State;
import io.flotilla.client.FailingSelection;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.WorkCounts;
import io.flotilla.client.WorkGroups;
import io.flotilla.client.internal.common.Arguments;
import io.flotilla.client.internal.connection.UnaryCalls;
import io.flotilla.proto.v1.ListFailingRequest;
import io.flotilla.proto.v1.ListFailingResponse;
import io.flotilla.proto.v1.RetryEventsRequest;
import io.flotilla.proto.v1.SkipEventsRequest;
import io.flotilla.proto.v1.WorkServiceGrpc;
import io.flotilla.proto.v1.WorkServiceGrpc.WorkServiceBlockingStub;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Implements {@link WorkGroups} with unary gRPC calls in the caller's thread. Thread-safe. */
record WorkGroupCalls(UnaryCalls unary, Duration timeout) implements WorkGroups {

  private static final int PAGE_SIZE = 1_000;

  @Override
  public List<FailingEvent> listFailing(String group, String topic, int limit) {
    Arguments.notNull("group", group);
    Arguments.notNull("topic", topic);
    Arguments.range("limit", limit, 1, Integer.MAX_VALUE);
    List<FailingEvent> events = new ArrayList<>();
    String token = "";
    do {
      ListFailingRequest request =
          ListFailingRequest.newBuilder()
              .setGroup(group)
              .setTopic(topic)
              .setPageSize(Math.min(PAGE_SIZE, limit - events.size()))
              .setPageToken(token)
              .build();
      ListFailingResponse page = call(stub -> stub.listFailing(request), UnaryCalls.Repeat.READ);
      page.getEventsList().forEach(event -> events.add(event(event)));
      token = page.getNextPageToken();
    } while (!token.isEmpty() && events.size() < limit);
    return events;
  }

  @Override
  public long retry(String group, FailingSelection events) {
    Arguments.notNull("group", group);
    var request = RetryEventsRequest.newBuilder().setGroup(group).setSelection(selection(events));
    return call(stub -> stub.retryEvents(request.build()), UnaryCalls.Repeat.ONCE)
        .getChangedEvents();
  }

  @Override
  public long skip(String group, FailingSelection events) {
    Arguments.notNull("group", group);
    var request = SkipEventsRequest.newBuilder().setGroup(group).setSelection(selection(events));
    return call(stub -> stub.skipEvents(request.build()), UnaryCalls.Repeat.ONCE)
        .getChangedEvents();
  }

  private <T> T call(Function<WorkServiceBlockingStub, T> request, UnaryCalls.Repeat repeat) {
    return unary.call(WorkServiceGrpc::newBlockingStub, request, repeat, timeout);
  }

  private static io.flotilla.proto.v1.FailingSelection selection(FailingSelection events) {
    Arguments.notNull("events", events);
    var wire =
        io.flotilla.proto.v1.FailingSelection.newBuilder()
            .setTopic(events.topic())
            .setTopicId(events.topicId())
            .setAllParked(events.allParked());
    for (FailingSelection.At at : events.events()) {
      wire.addEventsBuilder().setPartition(at.partition()).setOffset(at.offset());
    }
    return wire.build();
  }

  private static FailingEvent event(io.flotilla.proto.v1.FailingEvent event) {
    return new FailingEvent(
        new TopicPartition(event.getTopic(), event.getPartition()),
        event.getTopicId(),
        event.getOffset(),
        event.hasKey() ? event.getKey().toByteArray() : null,
        switch (event.getState()) {
          case FAILING_STATE_WAITING -> State.WAITING;
          case FAILING_STATE_LEASED -> State.LEASED;
          case FAILING_STATE_PARKED -> State.PARKED;
          case FAILING_STATE_DEAD_LETTERING -> State.DEAD_LETTERING;
          case FAILING_STATE_UNSPECIFIED, UNRECOGNIZED -> State.UNKNOWN;
        },
        event.getDeliveryAttempts(),
        event.getFailedAttempts(),
        Wire.time(event.getNextAttemptUnixMs()),
        event.getReason(),
        event.getDeadLetterError());
  }

  static WorkCounts counts(io.flotilla.proto.v1.WorkCounts counts) {
    return new WorkCounts(
        counts.getLeasedEvents(),
        counts.getFailingEvents(),
        counts.getParkedEvents(),
        counts.getDeadLetteredEvents(),
        counts.getSkippedEvents(),
        counts.getExpiredEvents(),
        counts.getSupersededEvents(),
        Wire.time(counts.getOldestOpenUnixMs()),
        counts.getObstacle());
  }
}
