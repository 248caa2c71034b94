package io.flotilla.cli.backup;

import io.flotilla.cli.command.DurationConverter;
import io.flotilla.cli.output.Text;
import io.flotilla.client.BackupStatus;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code backup start}, {@code status} and {@code stop}. */
record StatusOutput(
    boolean running,
    String url,
    String clusterId,
    long keepMs,
    long intervalMs,
    @Nullable Instant started,
    @Nullable Instant restorableFrom,
    @Nullable Instant restorableTo,
    @Nullable Long lagMs,
    String problem,
    List<Behind> behind,
    @Nullable Instant collected,
    String collectorProblem,
    String foreignPoint,
    List<String> lostObjects,
    long missedEvents,
    int excludedTopics,
    @Nullable Instant stopped,
    long nextKeepMs,
    @Nullable Instant nextKeepFrom,
    String loss,
    @Nullable Instant lossAt) {

  /** A Raft group whose newest events are not restorable. */
  record Behind(long raftGroup, String what, String why, long waitingBytes) {

    String text() {
      return what
          + ": "
          + why
          + (waitingBytes > 0 ? " (" + Text.bytes(waitingBytes) + " wait)" : "");
    }
  }

  static StatusOutput of(BackupStatus status) {
    Duration lag = status.lag();
    BackupStatus.NextKeep next = status.nextKeep();
    BackupStatus.Loss loss = status.loss();
    return new StatusOutput(
        status.running(),
        status.url(),
        status.clusterId(),
        status.keep().toMillis(),
        status.interval().toMillis(),
        status.started(),
        status.restorableFrom(),
        status.restorableTo(),
        lag == null ? null : (Long) Math.max(0, lag.toMillis()),
        status.problem(),
        status.behind().stream()
            .map(one -> new Behind(one.raftGroup(), one.what(), one.why(), one.waitingBytes()))
            .toList(),
        status.collected(),
        status.collectorProblem(),
        status.foreignPoint(),
        status.lostObjects(),
        status.missedEvents(),
        status.excludedTopics(),
        status.stopped(),
        next == null ? 0 : next.keep().toMillis(),
        next == null ? null : next.from(),
        loss == null ? "" : loss.what(),
        loss == null ? null : loss.at());
  }

  String settings() {
    return "a point every "
        + DurationConverter.text(Duration.ofMillis(intervalMs))
        + ", kept for "
        + DurationConverter.text(Duration.ofMillis(keepMs));
  }

  /** Empty unless the window is about to shrink. */
  String shrinking(boolean utc) {
    return nextKeepMs == 0
        ? ""
        : "shrinks to %s at %s. To cancel that: flotilla backup start --keep %s"
            .formatted(
                DurationConverter.text(Duration.ofMillis(nextKeepMs)),
                Text.time(nextKeepFrom, utc),
                DurationConverter.text(Duration.ofMillis(keepMs)));
  }

  List<String> text(boolean utc) {
    if (url.isEmpty()) {
      return List.of("there is no backup. Next: flotilla backup start URL");
    }
    List<String> lines = new ArrayList<>();
    add(
        lines,
        "backup",
        running
            ? "runs since " + Text.time(started, utc) + ": " + settings()
            : "stopped. To continue: flotilla backup start");
    add(lines, "url", url);
    add(lines, "cluster", clusterId);
    add(lines, "restorable", restorable(utc));
    add(
        lines,
        "left out",
        excludedTopics == 0 ? "" : Text.count(excludedTopics, "topic") + " with backup=false");
    add(lines, "window", shrinking(utc));
    add(lines, "last loss", loss.isEmpty() ? "" : Text.time(lossAt, utc) + ": " + loss);
    add(lines, "problem", problem);
    behind.forEach(one -> add(lines, "behind", one.text()));
    lostObjects.forEach(one -> add(lines, "lost", one));
    add(
        lines,
        "missed",
        missedEvents == 0
            ? ""
            : Text.count(missedEvents, "event") + ", deleted before a point had them");
    add(
        lines,
        "foreign",
        foreignPoint.isEmpty()
            ? ""
            : "a copy of this cluster wrote point "
                + foreignPoint
                + ". Stop it, then: flotilla backup accept");
    add(lines, "cleaned", collected == null ? "" : Text.time(collected, utc));
    add(lines, "not cleaned", collectorProblem);
    return lines;
  }

  private String restorable(boolean utc) {
    if (lagMs == null) {
      return running ? "no whole point is known yet" : "see flotilla backup list";
    }
    // While there is one point, its end is later than the time up to which it is whole.
    boolean range =
        restorableFrom != null
            && restorableTo != null
            && restorableFrom.plusSeconds(1).isBefore(restorableTo);
    return (range ? "from " + TimeConverter.ended(restorableFrom, utc) + " " : "")
        + "up to "
        + Text.time(restorableTo, utc)
        + " ("
        + DisplayFormat.span(Duration.ofMillis(lagMs))
        + " ago)";
  }

  private static void add(List<String> lines, String label, String value) {
    if (!value.isEmpty()) {
      lines.add(label + " ".repeat(13 - label.length()) + Text.printable(value));
    }
  }
}
