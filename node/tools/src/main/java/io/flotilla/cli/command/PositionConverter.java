package io.flotilla.cli.command;

import io.flotilla.client.StartPosition;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses a position: {@code earliest}, {@code latest}, {@code offset:N}, {@code time:T} with T in
 * RFC 3339, a local date and time, or seconds or milliseconds since 1970, or {@code -15m} for a
 * time relative to now.
 */
public final class PositionConverter implements ITypeConverter<StartPosition> {

  public static final String FORMS =
      "earliest, latest, offset:N, time:2026-11-22T10:00:00Z, time:2026-11-22 (local time), or"
          + " -15m for 15 minutes ago";

  @Override
  public StartPosition convert(String text) {
    try {
      if (text.equals("earliest")) {
        return StartPosition.earliest();
      }
      if (text.equals("latest")) {
        return StartPosition.latest();
      }
      if (text.startsWith("offset:")) {
        return StartPosition.offset(Long.parseLong(text.substring("offset:".length())));
      }
      if (text.startsWith("time:")) {
        return StartPosition.time(time(text.substring("time:".length())));
      }
      if (text.startsWith("-")) {
        return StartPosition.time(
            Instant.now().minus(new DurationConverter().convert(text.substring(1))));
      }
    } catch (IllegalArgumentException | DateTimeException | TypeConversionException e) {
      throw bad(text);
    }
    throw bad(text);
  }

  /** Parses a time, with or without {@code time:}. Empty if the text is none. */
  public static Optional<Instant> instant(String text) {
    boolean marked = text.startsWith("time:") || text.startsWith("-");
    return positionOrOffset(marked ? text : "time:" + text)
        .map(position -> ((StartPosition.AtTime) position).time());
  }

  /** Parses a position, or a plain number as an offset. Empty if the text is neither. */
  public static Optional<StartPosition> positionOrOffset(String text) {
    try {
      return Optional.of(new PositionConverter().convert(isNumber(text) ? "offset:" + text : text));
    } catch (TypeConversionException neither) {
      return Optional.empty();
    }
  }

  /** The error of an option that takes other forms of a position. */
  public static TypeConversionException invalid(String text, String forms) {
    return new TypeConversionException("\"" + text + "\" is not a valid position; use " + forms);
  }

  private static boolean isNumber(String text) {
    return !text.isEmpty() && text.chars().allMatch(Character::isDigit);
  }

  /** Reads times as the console does: without a zone they are local, and a date is its 00:00. */
  private static Instant time(String text) {
    if (isNumber(text)) {
      long number = Long.parseLong(text);
      boolean seconds = number >= 100_000_000L && number < 100_000_000_000L; // From 1973 on.
      return seconds ? Instant.ofEpochSecond(number) : Instant.ofEpochMilli(number);
    }
    String iso =
        text.contains(":") ? text.replace(' ', 'T').toUpperCase(Locale.ROOT) : text + "T00:00";
    var parsed = DateTimeFormatter.ISO_DATE_TIME.parseBest(iso, Instant::from, LocalDateTime::from);
    return parsed instanceof LocalDateTime local
        ? local.atZone(ZoneId.systemDefault()).toInstant()
        : (Instant) parsed;
  }

  private static TypeConversionException bad(String text) {
    return new TypeConversionException(
        "\""
            + text
            + "\" is not a position; use "
            + FORMS
            + (text.matches("(-|last:?)[0-9]+")
                ? "; for the last events: subscribe --last N"
                : ""));
  }
}
