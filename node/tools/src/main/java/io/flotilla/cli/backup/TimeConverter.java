package io.flotilla.cli.backup;

import io.flotilla.cli.command.PositionConverter;
import io.flotilla.cli.output.Text;
import java.time.Instant;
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

  /** Formats the end of a point. Rounds up, so that {@code --at} with this text includes it. */
  static String ended(@Nullable Instant time, boolean utc) {
    return Text.time(time == null ? null : time.plusMillis(999), utc);
  }
}
