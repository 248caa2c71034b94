package io.flotilla.cli.backup;

import io.flotilla.cli.output.Doc;
import io.flotilla.cli.output.Text;
import io.flotilla.client.BackupPoint;
import java.time.Instant;

/** A point in the output of a command. */
@Doc("A state of a cluster that can be restored.")
record PointOutput(
    @Doc("Its name, for --point.") String name,
    @Doc("If it is whole, it has all that was acknowledged before this time.") Instant began,
    @Doc("It has nothing that happened after this time.") Instant ended,
    @Doc("False if a Raft group was behind.") boolean whole) {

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
