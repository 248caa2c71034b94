package io.flotilla.client.internal.admin;

import io.flotilla.client.WorkGroups;
import io.flotilla.client.internal.common.Arguments;
import io.flotilla.client.internal.connection.UnaryCalls;
import io.flotilla.proto.v1.JobFilter;
import io.flotilla.proto.v1.JobSelection;
import io.flotilla.proto.v1.ListJobsRequest;
import io.flotilla.proto.v1.ListJobsResponse;
import io.flotilla.proto.v1.OpenJob;
import io.flotilla.proto.v1.PauseGroupRequest;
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
  public List<OpenJob> listJobs(String group, String topic, JobFilter filter, int limit) {
    Arguments.notNull("group", group);
    Arguments.notNull("topic", topic);
    Arguments.notNull("filter", filter);
    Arguments.range("limit", limit, 1, Integer.MAX_VALUE);
    List<OpenJob> events = new ArrayList<>();
    String token = "";
    do {
      ListJobsRequest request =
          ListJobsRequest.newBuilder()
              .setGroup(group)
              .setTopic(topic)
              .setFilter(filter)
              .setPageSize(Math.min(PAGE_SIZE, limit - events.size()))
              .setPageToken(token)
              .build();
      ListJobsResponse page = call(stub -> stub.listJobs(request), UnaryCalls.Repeat.READ);
      events.addAll(page.getJobsList());
      token = page.getNextPageToken();
    } while (!token.isEmpty() && events.size() < limit);
    return events;
  }

  @Override
  public long retry(String group, JobSelection events) {
    Arguments.notNull("group", group);
    Arguments.notNull("events", events);
    var request = RetryEventsRequest.newBuilder().setGroup(group).setSelection(events);
    return call(stub -> stub.retryEvents(request.build()), UnaryCalls.Repeat.ONCE)
        .getChangedEvents();
  }

  @Override
  public long skip(String group, JobSelection events) {
    Arguments.notNull("group", group);
    Arguments.notNull("events", events);
    var request = SkipEventsRequest.newBuilder().setGroup(group).setSelection(events);
    return call(stub -> stub.skipEvents(request.build()), UnaryCalls.Repeat.ONCE)
        .getChangedEvents();
  }

  @Override
  public Redriven redrive(String group, String deadLetterTopic) {
    Arguments.notNull("group", group);
    Arguments.notNull("deadLetterTopic", deadLetterTopic);
    return new Redrive(this, group, deadLetterTopic).run();
  }

  @Override
  public void pause(String group) {
    setPaused(group, true);
  }

  @Override
  public void resume(String group) {
    setPaused(group, false);
  }

  private void setPaused(String group, boolean paused) {
    Arguments.notNull("group", group);
    var request = PauseGroupRequest.newBuilder().setGroup(group).setPaused(paused).build();
    var unused = call(stub -> stub.pauseGroup(request), UnaryCalls.Repeat.IDEMPOTENT);
  }

  <T> T call(Function<WorkServiceBlockingStub, T> request, UnaryCalls.Repeat repeat) {
    return unary.call(WorkServiceGrpc::newBlockingStub, request, repeat, timeout);
  }
}
