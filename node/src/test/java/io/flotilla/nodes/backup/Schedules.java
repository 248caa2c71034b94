package io.flotilla.nodes.backup;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.CancelScheduledRequest;
import io.flotilla.proto.v1.ListScheduledRequest;
import io.flotilla.proto.v1.ScheduleEventRequest;
import io.flotilla.proto.v1.ScheduleServiceGrpc;
import io.flotilla.proto.v1.ScheduledEvent;
import io.flotilla.proto.v1.ScheduledState;
import io.flotilla.proto.v1.TopicSettings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** The steps of the stories about a cluster's scheduled events. */
record Schedules(BackedCluster cluster) {

  private ScheduleServiceGrpc.ScheduleServiceBlockingStub scheduler() {
    return ScheduleServiceGrpc.newBlockingStub(cluster.channel())
        .withDeadlineAfter(BackedCluster.PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  /** Schedules an event whose value is its id. */
  ScheduledState add(String topic, String id, Duration delay) {
    var request = ScheduleEventRequest.newBuilder().setTopic(topic).setId(id);
    request.setDelayMs(delay.toMillis()).getEventBuilder().setValue(ByteString.copyFromUtf8(id));
    return scheduler().scheduleEvent(request.build()).getStatus().getState();
  }

  void cancel(String topic, String id) {
    scheduler()
        .cancelScheduled(CancelScheduledRequest.newBuilder().setTopic(topic).setId(id).build());
  }

  /** The ids of the waiting events. */
  List<String> waiting(String topic) {
    var request = ListScheduledRequest.newBuilder().setTopic(topic).build();
    return scheduler().listScheduled(request).getEventsList().stream()
        .map(ScheduledEvent::getId)
        .toList();
  }

  /** Returns when all nodes know of the pause. */
  void pause(String topic) {
    cluster.alter(topic, TopicSettings.newBuilder().setSchedulePaused(true));
    for (int node : IntStream.rangeClosed(1, 9).filter(cluster.nodes::runs).toArray()) {
      BackedCluster.eventually(
          () -> cluster.nodes.router(node).image().existingTopic(topic, 0),
          known -> known.settings().getSchedulePaused());
    }
  }
}
