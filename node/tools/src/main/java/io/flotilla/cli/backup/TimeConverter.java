package io.flotilla.cli.backup;

import io.flotilla.cli.command.PositionConverter;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses the time of a point. */
final class TimeConverter implements ITypeConverter<Instant> {

  static final String FORMS =
      "2026-11-22T10:00:00Z, 2026-11-22T10:00 (local time), or -15m for 15 minutes ago";

  @Override
  public Instant convert(String text) {
    return PositionConverter.instant(text)
        .orElseThrow(
            () -> new TypeConversionException("\"" + text + "\" is not a time; use " + FORMS));
  }

  /** For a request. A given time never becomes 0, which would select the newest point. */
  static long unixMs(@Nullable Instant time) {
    return time == null
        ? 0
        : Math.max(1, TimeUnit.MILLISECONDS.convert(Duration.between(Instant.EPOCH, time)));
  }
}
