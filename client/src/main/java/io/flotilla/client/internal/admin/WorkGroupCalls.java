package io.flotilla.client.internal.admin;

import io.flotilla.client.WorkGroups;
import io.flotilla.client.internal.common.Arguments;
import io.flotilla.client.internal.connection.UnaryCalls;
import io.flotilla.proto.v1.FailingEvent;
import io.flotilla.proto.v1.FailingSelection;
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
      events.addAll(page.getEventsList());
      token = page.getNextPageToken();
    } while (!token.isEmpty() && events.size() < limit);
    return events;
  }

  @Override
  public long retry(String group, FailingSelection events) {
    Arguments.notNull("group", group);
    Arguments.notNull("events", events);
    var request = RetryEventsRequest.newBuilder().setGroup(group).setSelection(events);
    return call(stub -> stub.retryEvents(request.build()), UnaryCalls.Repeat.ONCE)
        .getChangedEvents();
  }

  @Override
  public long skip(String group, FailingSelection events) {
    Arguments.notNull("group", group);
    Arguments.notNull("events", events);
    var request = SkipEventsRequest.newBuilder().setGroup(group).setSelection(events);
    return call(stub -> stub.skipEvents(request.build()), UnaryCalls.Repeat.ONCE)
        .getChangedEvents();
  }

  private <T> T call(Function<WorkServiceBlockingStub, T> request, UnaryCalls.Repeat repeat) {
    return unary.call(WorkServiceGrpc::newBlockingStub, request, repeat, timeout);
  }
}
