package io.flotilla.doctor;

import io.flotilla.client.BackupStatus;
import io.flotilla.client.ClusterDescription;
import io.flotilla.client.Restore;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The checks of the backup and of restores. Having no backup is a choice, so it passes with a note.
 * Sentences name topics as "topic NAME", so that they can be masked. Pure, stateless.
 */
public final class BackupChecks {

  public static final List<Check> CHECKS =
      List.of(Check.BACKUP_BEHIND, Check.BACKUP_DAMAGED, Check.RESTORES, Check.RETENTION_PAUSED);

  /** Beyond two intervals. Long enough for an election or the restart of a node. */
  private static final Duration LAG_WARN = Duration.ofMinutes(1);

  private static final Duration LAG_FAIL = Duration.ofMinutes(15);

  /** A standby does not know the interval of its source, so its limit is generous. */
  private static final Duration STANDBY_WARN = Duration.ofMinutes(5);

  private BackupChecks() {}

  static List<Finding> all(BackupEvidence evidence, ClusterDescription cluster) {
    String problem = evidence.problem();
    if (problem != null) {
      return CHECKS.stream().map(check -> Finding.unknown(check, problem)).toList();
    }
    BackupStatus status = evidence.status();
    return List.of(
        behind(status, evidence.tiered(), cluster),
        damaged(status),
        restores(evidence.restores(), status),
        paused(evidence.paused()));
  }

  private static Finding behind(
      @Nullable BackupStatus status, List<String> tiered, ClusterDescription cluster) {
    if (status == null) {
      return Finding.ok(Check.BACKUP_BEHIND, "no backup; it needs feature level 3");
    }
    Finding.Collector found =
        new Finding.Collector(Check.BACKUP_BEHIND).shownBy("flotilla", "backup", "status");
    if (!status.running()) {
      tiered.forEach(
          topic -> found.warn("topic " + topic + " cannot evict events, because no backup runs"));
    }
    if (status.url().isEmpty()) {
      return found.orOk("no backup; to start one: flotilla backup start URL");
    }
    if (!status.clusterId().equals(cluster.clusterId())) {
      found.warn(
          "this cluster is a copy of cluster "
              + status.clusterId()
              + ", so its backup is stopped; to start its own: flotilla backup start URL");
      found.warn("evicted events are read from that cluster's folder, where it may delete them");
    }
    shrinking(status, found);
    if (!status.running()) {
      return found.orOk("the backup is stopped; to continue: flotilla backup start");
    }
    Duration lag = status.lag();
    String reach =
        lag == null ? "the backup has no whole point yet" : "restorable up to " + ago(lag);
    late(status, found);
    String missed =
        DisplayFormat.count(status.missedEvents(), "event")
            + " missed: deleted before a point had them";
    if (status.missedEvents() > 0 && !found.isEmpty()) { // Alone it needs no action: it is past.
      found.warn(missed);
    }
    return found.orOk(status.missedEvents() > 0 ? reach + "; " + missed : reach);
  }

  /** After a whole window, a stop counts as a choice. */
  private static void shrinking(BackupStatus status, Finding.Collector found) {
    Instant stopped = status.stopped();
    if (stopped != null && stopped.plus(status.keep()).isAfter(status.clock())) {
      found.warn(
          "the backup is stopped, and lacks all since "
              + ago(Duration.between(stopped, status.clock()))
              + "; to continue: flotilla backup start");
    }
    BackupStatus.NextKeep next = status.nextKeep();
    if (next != null) {
      found.warn(
          "the backup's window shrinks from %s to %s at %s; see flotilla backup status"
              .formatted(
                  DisplayFormat.span(status.keep()), DisplayFormat.span(next.keep()), next.from()));
    }
  }

  private static void late(BackupStatus status, Finding.Collector found) {
    Duration lag = status.lag();
    Instant started = Objects.requireNonNullElse(status.started(), status.clock());
    Duration over =
        Objects.requireNonNullElse(lag, Duration.between(started, status.clock()))
            .minus(status.interval().multipliedBy(2));
    boolean hindered = !status.problem().isEmpty() || !status.behind().isEmpty();
    // A new metadata leader knows no time until its first round has ended.
    boolean late =
        over.compareTo(LAG_WARN) > 0
            && (lag != null || hindered || !status.lostObjects().isEmpty());
    String sentence =
        lag == null
            ? "the backup knows no whole point"
            : "the backup is restorable only up to " + ago(lag);
    if (late && lag != null && over.compareTo(LAG_FAIL) > 0) {
      found.fail(sentence);
    } else if (late) {
      found.warn(sentence);
    }
    if (!status.problem().isEmpty()) {
      found.warn("the backup fails: " + status.problem());
    }
    if (late) {
      status.behind().forEach(one -> found.warn(one.what() + ": " + one.why()));
    }
  }

  private static Finding damaged(@Nullable BackupStatus status) {
    Finding.Collector found =
        new Finding.Collector(Check.BACKUP_DAMAGED).shownBy("flotilla", "backup", "status");
    if (status == null || !status.running()) {
      return found.orOk("no backup runs");
    }
    if (!status.foreignPoint().isEmpty()) {
      found.fail(
          "another copy of this cluster writes to its backup: point " + status.foreignPoint());
    }
    if (!status.lostObjects().isEmpty()) {
      found.fail(
          "the backup has lost " + DisplayFormat.count(status.lostObjects().size(), "object"));
      status.lostObjects().forEach(found::fail);
    }
    BackupStatus.Loss loss = status.loss();
    if (loss != null) {
      found.warn("points that are older than " + loss.at() + " may be damaged: " + loss.what());
    }
    if (!status.collectorProblem().isEmpty()) {
      found.warn("old objects of the backup are not deleted: " + status.collectorProblem());
    }
    return found.orOk("no damage is known; flotilla backup verify reads all objects");
  }

  private static Finding restores(List<Restore> restores, @Nullable BackupStatus status) {
    Finding.Collector found =
        new Finding.Collector(Check.RESTORES).shownBy("flotilla", "operation", "list");
    List<String> seen = new ArrayList<>();
    for (Restore one : restores) {
      String name = one.id() + (one.topic().isEmpty() ? "" : " of topic " + one.topic());
      if (one.state() == Restore.State.FAILED) {
        found.fail(
            "the restore of "
                + (one.topic().isEmpty() ? "the cluster" : "topic " + one.topic())
                + " has failed");
        found.fail(one.id() + ": " + one.obstacle());
      } else if (one.state() == Restore.State.RUNNING) {
        seen.add(
            name
                + " runs: "
                + one.topicsDone()
                + " of "
                + DisplayFormat.count(one.topicCount(), "topic")
                + " complete");
        if (!one.obstacle().isEmpty()) {
          found.warn(name + " waits: " + one.obstacle());
        }
      } else if (one.state() == Restore.State.FOLLOWING && status != null) {
        seen.add(standby(one, status.clock(), found));
      }
    }
    return found.orOk(seen.isEmpty() ? "no restore runs" : String.join("; ", seen));
  }

  /** An idle source writes no points. So a standby that has the newest one is not behind. */
  private static String standby(Restore standby, Instant now, Finding.Collector found) {
    Instant reached = standby.reached();
    Duration checked = standby.sinceChecked();
    String sentence =
        "this standby has "
            + (reached == null
                ? "no whole point"
                : "its source up to " + ago(Duration.between(reached, now)));
    boolean current = checked != null && checked.compareTo(STANDBY_WARN) <= 0;
    boolean recent = reached != null && Duration.between(reached, now).compareTo(STANDBY_WARN) <= 0;
    if (!standby.obstacle().isEmpty()) {
      found.warn(sentence + ", and waits: " + standby.obstacle());
    } else if (!current && !recent) {
      found.warn(sentence + ", and is behind the newest point");
    }
    return sentence;
  }

  private static Finding paused(List<String> topics) {
    Finding.Collector found =
        new Finding.Collector(Check.RETENTION_PAUSED)
            .shownBy(
                "flotilla", "topic", "alter", "--all", "--reset=retention.paused", "--dry-run");
    topics.forEach(topic -> found.warn("the retention of topic " + topic + " is paused"));
    return found.orOk("no topic's retention is paused");
  }

  private static String ago(Duration time) {
    return DisplayFormat.span(time.isNegative() ? Duration.ZERO : time) + " ago";
  }
}
