package io.flotilla.cluster.workload;

import com.google.protobuf.ByteString;
import io.flotilla.cluster.check.WorkHistory.Call;
import io.flotilla.cluster.check.WorkHistory.State;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.v1.CancelScheduledRequest;
import io.flotilla.proto.v1.ScheduleEventRequest;
import io.flotilla.proto.v1.ScheduleServiceGrpc;
import io.flotilla.proto.v1.ScheduleStatus;
import io.flotilla.proto.v1.ScheduledState;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Schedules events for the next seconds. It repeats calls and cancels events, before and after they
 * are due, and sometimes before they are scheduled. Each call goes to any node.
 */
final class ScheduleWriter extends Client {
  private static final int DELAY_MS_MAX = 3_000;

  /** Calls repeat or cancel one of so many latest events. */
  private static final int RECENT = 10;

  private record Planned(ScheduleEventRequest request, long dueNanos) {}

  private final String topic;
  private final List<Planned> planned = new ArrayList<>();
  private final List<Call> calls = new ArrayList<>();

  ScheduleWriter(TestCluster cluster, String topic, Duration tick, long seed) {
    super(cluster, "schedule writer", seed, tick.toMillis());
    this.topic = topic;
  }

  @Override
  void step() {
    Planned next = plan();
    if (random.nextInt(10) == 0) {
      call(next, true);
    }
    call(next, false);
    int back = random.nextInt(Math.min(RECENT, planned.size()));
    call(planned.get(planned.size() - 1 - back), random.nextInt(3) == 0);
  }

  private Planned plan() {
    String id = "scheduled/" + planned.size();
    int delayMs = random.nextInt(DELAY_MS_MAX);
    long dueNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    ScheduleEventRequest.Builder request =
        ScheduleEventRequest.newBuilder()
            .setTopic(topic)
            .setId(id)
            .setEvent(
                Event.newBuilder()
                    .setKey(ByteString.copyFromUtf8("s" + random.nextInt(20)))
                    .setValue(ByteString.copyFromUtf8(id)));
    if (random.nextBoolean()) {
      request.setDelayMs(delayMs);
    } else {
      request.setPublishAtUnixMs(System.currentTimeMillis() + delayMs);
    }
    Planned event = new Planned(request.build(), dueNanos);
    planned.add(event);
    return event;
  }

  private void call(Planned event, boolean cancels) {
    ScheduleEventRequest request = event.request();
    var stub =
        ScheduleServiceGrpc.newBlockingStub(anyWire().channel())
            .withDeadlineAfter(2, TimeUnit.SECONDS);
    ScheduleStatus status;
    try {
      status =
          cancels
              ? stub.cancelScheduled(cancellation(request)).getStatus()
              : stub.scheduleEvent(request).getStatus();
    } catch (StatusRuntimeException e) {
      boolean cancelled = !cancels && e.getStatus().getCode() == Status.Code.ALREADY_EXISTS;
      if (!cancelled && !isPassing(e)) {
        throw e;
      }
      status =
          cancelled
              ? ScheduleStatus.newBuilder()
                  .setState(ScheduledState.SCHEDULED_STATE_CANCELLED)
                  .build()
              : ScheduleStatus.getDefaultInstance();
    }
    State state =
        switch (status.getState()) {
          case SCHEDULED_STATE_WAITING -> State.WAITING;
          case SCHEDULED_STATE_PUBLISHED -> State.PUBLISHED;
          case SCHEDULED_STATE_CANCELLED -> State.CANCELLED;
          case SCHEDULED_STATE_UNKNOWN -> State.UNKNOWN;
          case SCHEDULED_STATE_UNSPECIFIED, UNRECOGNIZED -> State.NO_RESPONSE;
        };
    calls.add(
        new Call(
            request.getId(),
            cancels,
            event.dueNanos(),
            System.nanoTime(),
            state,
            status.getPartition(),
            status.hasOffset() ? status.getOffset() : -1));
  }

  private CancelScheduledRequest cancellation(ScheduleEventRequest request) {
    return CancelScheduledRequest.newBuilder()
        .setTopic(topic)
        .setId(request.getId())
        .setKey(request.getEvent().getKey())
        .build();
  }

  /** After {@link #stop}. */
  List<Call> calls() {
    return List.copyOf(calls);
  }
}
