package io.flotilla.doctor;

import io.flotilla.client.Cleanup;
import io.flotilla.client.GroupDescription;
import io.flotilla.client.GroupPartitionDescription;
import io.flotilla.client.GroupPartitionDescription.Progress;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicSettings;
import io.flotilla.proto.v1.WorkCounts;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds events of work groups that wait for an operator, or that retention removes while they are
 * open. The Prometheus alerts do the same. Pure.
 */
public final class WorkChecks {

  public static final Set<Check> CHECKS = Set.of(Check.EVENTS_PARKED, Check.EVENTS_EXPIRING);

  /** The part of the retention time after which an open event is reported. */
  private static final double EXPIRING_RATIO = 0.8;

  private WorkChecks() {}

  static List<Finding> all(Evidence evidence, @Nullable Instant now) {
    String problem = evidence.groupsProblem();
    if (problem != null) {
      return List.of(
          Finding.unknown(Check.EVENTS_PARKED, problem),
          Finding.unknown(Check.EVENTS_EXPIRING, problem));
    }
    List<GroupDescription> groups =
        evidence.groups().stream().filter(GroupDescription::isWork).toList();
    return List.of(parked(groups, evidence.work()), expiring(groups, evidence.work(), now));
  }

  private static String checked(List<GroupDescription> groups) {
    return DisplayFormat.count(groups.size(), "work group") + " checked";
  }

  private static String name(GroupDescription group) {
    return "work group " + DisplayFormat.printable(group.name());
  }

  private static Finding parked(List<GroupDescription> groups, WorkEvidence evidence) {
    Finding.Collector found = new Finding.Collector(Check.EVENTS_PARKED);
    for (GroupDescription group : groups) {
      long parked = WorkText.sum(group, WorkCounts::getParkedEvents);
      if (parked == 0) {
        continue;
      }
      if (found.isEmpty()) {
        found.shownBy("flotilla", "explain", "group", group.name());
      }
      String uncopied =
          evidence.failing().getOrDefault(group.name(), List.of()).stream()
              .filter(event -> !event.getDeadLetterError().isEmpty())
              .findFirst()
              .map(
                  event ->
                      "; %s cannot be copied to the dead-letter topic: %s"
                          .formatted(WorkText.place(event), event.getDeadLetterError()))
              .orElse("");
      String count = DisplayFormat.count(parked, "parked event");
      found.warn(name(group) + " has " + count + DisplayFormat.printable(uncopied));
    }
    return found.orOk(checked(groups));
  }

  /** The total of expired events only informs: nothing but a reset would end such a warning. */
  private static Finding expiring(
      List<GroupDescription> groups, WorkEvidence evidence, @Nullable Instant now) {
    Map<String, Duration> retention = new HashMap<>();
    for (TopicDescription topic : evidence.topics()) {
      retention(topic.settings()).ifPresent(time -> retention.put(topic.name(), time));
    }
    Finding.Collector found = new Finding.Collector(Check.EVENTS_EXPIRING);
    StringBuilder seen = new StringBuilder(checked(groups));
    for (GroupDescription group : groups) {
      long expired = WorkText.sum(group, WorkCounts::getExpiredEvents);
      String removed = "retention has removed " + DisplayFormat.count(expired, "open event");
      if (expired > 0) {
        seen.append("; earlier, ").append(removed).append(" of ").append(name(group));
      }
      Optional<String> danger =
          group.partitions().stream()
              .map(one -> danger(one, retention.get(one.partition().topic()), now))
              .flatMap(Optional::stream)
              .findFirst();
      if (danger.isPresent()) {
        if (found.isEmpty()) {
          found.shownBy("flotilla", "explain", "group", group.name());
        }
        found.warn(name(group) + ": " + danger.get() + (expired > 0 ? "; so far " + removed : ""));
      }
    }
    return found.orOk(seen.toString());
  }

  private static Optional<Duration> retention(TopicSettings settings) {
    return Optional.ofNullable(settings.retentionTime())
        .filter(time -> !time.isNegative() && settings.cleanup() != Cleanup.COMPACT)
        .filter(time -> !Boolean.TRUE.equals(settings.retentionPaused()));
  }

  private static Optional<String> danger(
      GroupPartitionDescription one, @Nullable Duration retention, @Nullable Instant now) {
    WorkCounts work = one.work();
    Progress progress = one.progress();
    Long first = one.committedOffset();
    if (work == null || progress == null || first == null || one.unread()) {
      return Optional.empty();
    }
    if (first < progress.logStartOffset()) {
      return Optional.of("open events of " + one.partition() + " were removed from the log");
    }
    long oldest = work.getOldestOpenUnixMs();
    if (oldest == 0 || retention == null || now == null) {
      return Optional.empty();
    }
    Duration age = Duration.ofMillis(now.toEpochMilli() - oldest);
    return age.toMillis() <= EXPIRING_RATIO * retention.toMillis()
        ? Optional.empty()
        : Optional.of(
            "%s@%d has been open for %s, and retention removes it after %s"
                .formatted(
                    one.partition(),
                    first,
                    DisplayFormat.span(age),
                    DisplayFormat.span(retention)));
  }
}
