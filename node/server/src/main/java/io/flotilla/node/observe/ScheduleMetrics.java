package io.flotilla.node.observe;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.metrics.Metric;
import io.flotilla.node.metrics.NodeMeters;
import io.flotilla.node.model.Time;
import io.flotilla.node.partition.PartitionSet;
import io.flotilla.node.partition.ReplicaState;
import io.flotilla.node.partition.ReplicaStatus;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The metrics of scheduled events, sampled when they are read. Thread-safe. */
record ScheduleMetrics(Supplier<MetadataImage> images, PartitionSet partitions, Time time) {

  private static final double MS_A_SECOND = 1_000;

  private static final Metric WAITING =
      Metric.gauge(
          "flotilla_scheduled_events",
          "Scheduled events that wait, in the partitions that this node leads.");
  private static final Metric OVERDUE =
      Metric.gauge(
          "flotilla_scheduled_overdue_seconds",
          "How long the first of these events has been due. Includes topics with schedule.paused,"
              + " but not those of a restore or a standby.");

  static final List<Metric> METRICS = List.of(WAITING, OVERDUE);

  void register(NodeMeters meters) {
    meters.gauge(WAITING, () -> led().mapToLong(ReplicaStatus::scheduledEvents).sum());
    meters.gauge(OVERDUE, () -> overdueMs() / MS_A_SECOND);
  }

  private long overdueMs() {
    return led().mapToLong(one -> one.overdueMs(images.get(), time.unixMs())).max().orElse(0);
  }

  private Stream<ReplicaStatus> led() {
    return partitions.replicas().stream().filter(one -> one.state() == ReplicaState.LEADER);
  }
}
