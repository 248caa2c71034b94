package io.flotilla.cli.backup;

import io.flotilla.cli.command.DurationConverter;
import io.flotilla.cli.output.Text;
import io.flotilla.proto.v1.Backup;
import io.flotilla.proto.v1.BackupDelay;
import io.flotilla.proto.v1.BackupPoint;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Formats the state of a backup, and its points. */
record BackupText(Backup backup, boolean utc) {

  /** The time up to which a point has everything. Its end may be many seconds later. */
  static String point(BackupPoint point, boolean utc) {
    return point.getWhole()
        ? "all that was acknowledged before " + Text.time(point.getBeganUnixMs(), utc)
        : end(point, utc);
  }

  /** A point's time for {@code --at}, and whether it lacks something. */
  static String end(BackupPoint point, boolean utc) {
    return end(point.getEndedUnixMs(), utc)
        + (point.getWhole() ? "" : " (not whole: a Raft group was behind)");
  }

  /** Rounds the end of a point up, so that {@code --at} with this text includes it. */
  static String end(long unixMs, boolean utc) {
    return unixMs == 0 ? Text.NONE : Text.time(unixMs + 999, utc);
  }

  String settings() {
    return "a point every "
        + duration(backup.getIntervalMs())
        + ", kept for "
        + duration(backup.getKeepMs());
  }

  /** Empty unless the window is about to shrink. */
  String shrinking() {
    return backup.getNextKeepMs() == 0
        ? ""
        : "shrinks to %s at %s. To cancel that: flotilla backup start --keep %s"
            .formatted(
                duration(backup.getNextKeepMs()),
                Text.time(backup.getNextKeepUnixMs(), utc),
                duration(backup.getKeepMs()));
  }

  List<String> lines() {
    if (backup.getUrl().isEmpty()) {
      return List.of("there is no backup. Next: flotilla backup start URL");
    }
    List<String> lines = new ArrayList<>();
    add(
        lines,
        "backup",
        backup.getRunning()
            ? "runs since " + Text.time(backup.getStartedUnixMs(), utc) + ": " + settings()
            : "stopped. To continue: flotilla backup start");
    add(lines, "url", backup.getUrl());
    add(lines, "cluster", backup.getClusterId());
    add(lines, "restorable", restorable());
    add(
        lines,
        "left out",
        backup.getExcludedTopics() == 0
            ? ""
            : Text.count(backup.getExcludedTopics(), "topic") + " with backup=false");
    add(lines, "window", shrinking());
    add(
        lines,
        "last loss",
        backup.getLoss().isEmpty()
            ? ""
            : Text.time(backup.getLossUnixMs(), utc) + ": " + backup.getLoss());
    add(lines, "problem", backup.getProblem());
    backup.getBehindList().forEach(one -> add(lines, "behind", delay(one)));
    backup.getLostObjectsList().forEach(one -> add(lines, "lost", one));
    add(
        lines,
        "missed",
        backup.getMissedEvents() == 0
            ? ""
            : Text.count(backup.getMissedEvents(), "event") + ", deleted before a point had them");
    add(
        lines,
        "foreign",
        backup.getForeignPoint().isEmpty()
            ? ""
            : "a copy of this cluster wrote point "
                + backup.getForeignPoint()
                + ". Stop it, then: flotilla backup accept");
    add(
        lines,
        "cleaned",
        backup.getCollectedUnixMs() == 0 ? "" : Text.time(backup.getCollectedUnixMs(), utc));
    add(lines, "not cleaned", backup.getCollectorProblem());
    return lines;
  }

  private String restorable() {
    long from = backup.getRestorableFromUnixMs();
    long to = backup.getRestorableToUnixMs();
    if (to == 0) {
      return backup.getRunning() ? "no whole point is known yet" : "see flotilla backup list";
    }
    // While there is one point, its end is later than the time up to which it is whole.
    String since = from != 0 && from + 1_000 < to ? "from " + end(from, utc) + " " : "";
    Duration lag = Duration.ofMillis(Math.max(0, backup.getClockUnixMs() - to));
    return since + "up to " + Text.time(to, utc) + " (" + DisplayFormat.span(lag) + " ago)";
  }

  private static String delay(BackupDelay one) {
    long bytes = one.getWaitingBytes();
    return one.getWhat()
        + ": "
        + one.getWhy()
        + (bytes > 0 ? " (" + Text.bytes(bytes) + " wait)" : "");
  }

  private static String duration(long ms) {
    return DurationConverter.text(Duration.ofMillis(ms));
  }

  private static void add(List<String> lines, String label, String value) {
    if (!value.isEmpty()) {
      lines.add(label + " ".repeat(13 - label.length()) + Text.printable(value));
    }
  }
}
