package io.flotilla.cli.output;

import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats numbers, times and untrusted text for display. Stateless. */
public final class Text {

  /** Not applicable. */
  public static final String NONE = "-";

  private Text() {}

  /** {@code 101,229}. Formatted by hand, because Java's formatter loads locale data. */
  public static String count(long number) {
    return DisplayFormat.count(number);
  }

  /** {@code 1 event}, {@code 2 events}. */
  public static String count(long number, String noun) {
    return DisplayFormat.count(number, noun);
  }

  /** {@code 512 B}, {@code 1.5 KiB}, {@code 3.2 MiB}. */
  public static String bytes(long bytes) {
    return DisplayFormat.bytes(bytes);
  }

  /** The same; {@link #NONE} if the size is not known. */
  public static String bytesOrNone(@Nullable Long bytes) {
    return bytes == null ? NONE : bytes(bytes);
  }

  /** {@code 850 ms}, {@code 4.2 s}. */
  public static String duration(Duration duration) {
    return DisplayFormat.duration(duration);
  }

  /** {@code 4.2} for 4,200 ms, or {@link #NONE}. */
  public static String seconds(@Nullable Long millis) {
    return millis == null ? NONE : String.format(Locale.ROOT, "%.1f", millis / 1000.0);
  }

  /** A rate as a whole number, or {@link #NONE}. */
  public static String rate(@Nullable Double perSecond) {
    return perSecond == null ? NONE : count(Math.round(perSecond));
  }

  /** Formats a time of the protocol, where 0 means none. */
  public static String time(long unixMs, boolean utc) {
    return unixMs == 0 ? NONE : time(Instant.ofEpochMilli(unixMs), utc);
  }

  /** Formats a time to the second, with its zone; {@link #NONE} if there is no time. */
  public static String time(@Nullable Instant instant, boolean utc) {
    if (instant == null) {
      return NONE;
    }
    ZoneId zone = utc ? ZoneOffset.UTC : ZoneId.systemDefault();
    return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(
        instant.truncatedTo(ChronoUnit.SECONDS).atZone(zone));
  }

  /**
   * Makes untrusted text safe for one line of a terminal. Escapes control characters, so that an
   * event cannot move the cursor or fake a row.
   */
  public static String printable(String text) {
    return DisplayFormat.printable(text);
  }

  /** The same; {@link #NONE} if there is no text. */
  public static String printableOrNone(@Nullable String text) {
    return text == null ? NONE : printable(text);
  }

  /** The number of code points. Wide characters, such as Chinese ones, also count as one column. */
  public static int width(String text) {
    return text.codePointCount(0, text.length());
  }

  /** Truncates to this many characters. Truncated text ends with an ellipsis. */
  public static String clip(String text, int columns) {
    if (width(text) <= columns) {
      return text;
    }
    return text.substring(0, text.offsetByCodePoints(0, Math.max(0, columns - 1))) + "…";
  }

  /** Joins values, such as the ids of nodes. */
  public static String join(String separator, Collection<?> values) {
    return values.stream().map(String::valueOf).collect(Collectors.joining(separator));
  }
}
