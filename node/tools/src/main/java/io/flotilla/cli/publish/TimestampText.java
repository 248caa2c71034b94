package io.flotilla.cli.publish;

import io.flotilla.client.StartPosition;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonParser.NumberType;

/** Parses a timestamp: RFC 3339, or milliseconds since 1970. Stateless. */
final class TimestampText {

  private TimestampText() {}

  static @Nullable Instant of(JsonParser parser) throws BadLineException {
    return switch (parser.currentToken()) {
      case VALUE_NULL -> null;
      case VALUE_STRING -> inRange(parse(parser.getString()), parser.getString());
      case VALUE_NUMBER_INT -> inRange(millis(parser), parser.getString());
      default -> throw bad(parser.getString());
    };
  }

  private static Instant parse(String text) throws BadLineException {
    try {
      return OffsetDateTime.parse(text).toInstant();
    } catch (DateTimeException e) {
      throw bad("\"" + text + "\"");
    }
  }

  private static Instant millis(JsonParser parser) throws BadLineException {
    if (parser.getNumberType() == NumberType.BIG_INTEGER) {
      throw bad(parser.getString());
    }
    return Instant.ofEpochMilli(parser.getLongValue());
  }

  private static Instant inRange(Instant time, String text) throws BadLineException {
    if (time.isBefore(Instant.EPOCH) || time.isAfter(StartPosition.LAST_TIME)) {
      throw new BadLineException("\"timestamp\" " + text + " is not between 1970 and 9999");
    }
    return time;
  }

  private static BadLineException bad(String found) {
    return new BadLineException(
        "\"timestamp\" " + found + " is neither RFC 3339 nor milliseconds since 1970");
  }
}
