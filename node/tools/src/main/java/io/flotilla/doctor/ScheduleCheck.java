package io.flotilla.doctor;

import io.flotilla.client.ClusterDescription;
import io.flotilla.client.ReplicaDescription;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/** Finds scheduled events that should have been published. The alert does the same. Pure. */
final class ScheduleCheck {

  /** Long enough for an election or the restart of a node. */
  private static final Duration OVERDUE_WARN = Duration.ofMinutes(1);

  private ScheduleCheck() {}

  static Finding overdue(ClusterDescription cluster) {
    Finding.Collector found = new Finding.Collector(Check.SCHEDULED_OVERDUE);
    Map<String, Duration> overdue = new TreeMap<>();
    long events = 0;
    for (ReplicaDescription replica : cluster.replicas()) {
      if (replica.role() == ReplicaDescription.Role.LEADER) {
        events += replica.scheduledEvents();
        overdue.merge(
            replica.topic(),
            replica.scheduledOverdue(),
            BinaryOperator.maxBy(Comparator.naturalOrder()));
      }
    }
    overdue.values().removeIf(time -> time.compareTo(OVERDUE_WARN) <= 0);
    overdue.forEach(
        (topic, time) -> {
          if (found.isEmpty()) {
            found.shownBy("flotilla", "scheduled", "list", topic);
          }
          found.warn(
              "a scheduled event of topic "
                  + topic
                  + " was due "
                  + DisplayFormat.span(time)
                  + " ago");
        });
    return found.orOk(DisplayFormat.count(events, "scheduled event") + ", none overdue");
  }
}
