package io.flotilla.cli.backup;

import io.flotilla.cli.output.Text;
import io.flotilla.client.BackupPoint;
import java.time.Instant;

/** A point in the output of a command. */
record PointOutput(String name, Instant began, Instant ended, boolean whole) {

  static PointOutput of(BackupPoint point) {
    return new PointOutput(point.name(), point.began(), point.ended(), point.whole());
  }

  /** The time up to which it has everything. Its end may be many seconds later. */
  String text(boolean utc) {
    return whole ? "all that was acknowledged before " + Text.time(began, utc) : end(utc);
  }

  /** Its time for {@code --at}, and whether it lacks something. */
  String end(boolean utc) {
    return TimeConverter.ended(ended, utc) + (whole ? "" : " (not whole: a Raft group was behind)");
  }
}
