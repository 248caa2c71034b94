package io.flotilla.node.backup.format;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.PointWriters;
import java.time.Instant;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The name of a restore point: NUMBER-WRITER-TIME-whole, or -partial. It says enough to choose a
 * point from a listing of the bucket, without downloading any.
 *
 * @param writer identifies the leadership of the metadata that wrote it
 * @param endedUnixMs it has nothing that happened after this time
 * @param whole false if a Raft group was behind
 */
public record PointName(long number, long writer, long endedUnixMs, boolean whole) {

  private static final Pattern NAME =
      Pattern.compile("(\\d{16})-([0-9a-f]{16})-(\\d{15})-(whole|partial)");

  /** Null if the text is not the name of a point. */
  public static @Nullable PointName parse(String text) {
    Matcher parts = NAME.matcher(text);
    return !parts.matches()
        ? null
        : new PointName(
            Long.parseLong(parts.group(1)),
            Long.parseUnsignedLong(parts.group(2), 16),
            Long.parseLong(parts.group(3)),
            parts.group(4).equals("whole"));
  }

  /** Throws INVALID_ARGUMENT if the text is not the name of a point. */
  public static PointName of(String text) {
    PointName name = parse(text);
    if (name == null) {
      throw FlotillaException.invalid(
          "the point must be the name of an object in the folder \"points\" of the backup");
    }
    return name;
  }

  /** Whether a history of the cluster has begun this point. If not, a copy of the cluster has. */
  public boolean belongsTo(PointWriters history) {
    return number < history.getCheckedFrom() || isBegunBy(history);
  }

  /** Like {@link #belongsTo}, but false for a foreign point that was accepted. */
  public boolean isBegunBy(PointWriters history) {
    return history.getWritersList().stream()
        .anyMatch(one -> one.getId() == writer && number <= one.getLastNumber());
  }

  /** Its end, for messages. With milliseconds, so that it selects this point. */
  public String time() {
    return Instant.ofEpochMilli(endedUnixMs).toString();
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%016d-%016x-%015d-%s",
        number,
        writer,
        endedUnixMs,
        whole ? "whole" : "partial");
  }
}
