package io.flotilla.cli.backup;

import io.flotilla.cli.command.DurationConverter;
import io.flotilla.cli.output.Doc;
import io.flotilla.cli.output.Text;
import io.flotilla.client.BackupStatus;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code backup start}, {@code status} and {@code stop}. */
@Doc("The state of this cluster's backup.")
record StatusOutput(
    @Doc("Whether it runs.") boolean running,
    @Doc("Its URL; empty if it never ran.") String url,
    @Doc("The folder below the URL: the id of the cluster that started it.") String clusterId,
    @Doc("How long a point stays restorable.") long keepMs,
    @Doc("The time between two points.") long intervalMs,
    @Doc("When it was started; null if it never ran.") @Nullable Instant started,
    @Doc("The oldest point, or the last loss if that is later; null if none is known.")
        @Nullable Instant restorableFrom,
    @Doc("All that was acknowledged before this time is restorable; null if not known.")
        @Nullable Instant restorableTo,
    @Doc("The time since restorable_to, by the cluster's clock; null if not known.")
        @Nullable Long lagMs,
    @Doc("Why no point was written, or events are not evicted; empty without a fault.")
        String problem,
    @Doc("The Raft groups that were behind in the last round; at most 100.") List<Behind> behind,
    @Doc("When old objects were last deleted; null: never.") @Nullable Instant collected,
    @Doc("Why old objects are not deleted; empty if they are.") String collectorProblem,
    @Doc("A point that another copy of this cluster has written; empty if none.")
        String foreignPoint,
    @Doc("Objects that are missing or damaged, and not replaced yet; at most 100.")
        List<String> lostObjects,
    @Doc("Events that were deleted before their upload, since the metadata leader began.")
        long missedEvents,
    @Doc("How many topics were created with backup=false.") int excludedTopics,
    @Doc("When it was stopped; null if it runs, or never ran.") @Nullable Instant stopped,
    @Doc("A shorter window that is not in force yet; 0 if none.") long nextKeepMs,
    @Doc("When that takes effect; null if there is none.") @Nullable Instant nextKeepFrom,
    @Doc("The last object that was found missing or damaged within the window; empty if none.")
        String loss,
    @Doc("When that was. Earlier points may need it. Null if there is none.")
        @Nullable Instant lossAt) {

  @Doc("A Raft group whose newest events are not restorable.")
  record Behind(
      @Doc("Its number.") long raftGroup,
      @Doc("Its partitions.") String what,
      @Doc("Why it is behind.") String why,
      @Doc("Bytes of events that wait for their upload; 0 if not known.") long waitingBytes) {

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
