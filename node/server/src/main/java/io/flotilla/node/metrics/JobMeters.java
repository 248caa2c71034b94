package io.flotilla.node.metrics;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts how the attempts of work groups end, and how long they take. Partition leaders report
 * them. The first groups that a node serves get their own series, and all others are summed.
 * Thread-safe.
 */
public final class JobMeters {
  private static final Metric ATTEMPTS =
      Metric.counter(
          "flotilla_work_attempts_total",
          "Leases that have ended in partitions that this node leads, by their kind: ack, nack,"
              + " release or expired. A late ack follows an expired lease, and does not count.",
          "group",
          "kind");
  private static final Metric TIME =
      new Metric(
          "flotilla_work_job_seconds",
          Metric.Kind.SECONDS,
          "Time from the lease of a job until its ack or nack has reached the leader on this node.",
          List.of(0.01, 0.1, 1.0, 3.0, 10.0, 60.0, 600.0, 3_600.0),
          List.of("group"));

  /** All metrics that this class registers. */
  public static final List<Metric> METRICS = List.of(ATTEMPTS, TIME);

  /** The meters of one group. */
  public record OfGroup(
      LongAdder acks, LongAdder nacks, LongAdder releases, LongAdder expiries, Latency time) {}

  private final NodeMeters meters;

  @GuardedBy("this")
  private final Map<String, OfGroup> groups = new HashMap<>();

  public JobMeters(NodeMeters meters) {
    this.meters = meters;
  }

  public synchronized OfGroup of(String group) {
    boolean own = groups.containsKey(group) || groups.size() < meters.groupsMax;
    return groups.computeIfAbsent(
        own ? group : TrafficMeters.OTHER,
        label ->
            new OfGroup(
                meters.counter(ATTEMPTS, label, "ack"),
                meters.counter(ATTEMPTS, label, "nack"),
                meters.counter(ATTEMPTS, label, "release"),
                meters.counter(ATTEMPTS, label, "expired"),
                meters.latency(TIME, label)));
  }
}
