package io.flotilla.cli.topic;

import io.flotilla.cli.command.PositionConverter;
import io.flotilla.client.StartPosition;
import picocli.CommandLine.ITypeConverter;

/** Parses the trim position: an offset, {@code latest}, or a time as in other commands. */
final class BeforeConverter implements ITypeConverter<StartPosition> {

  static final String FORMS = "OFFSET, latest, time:2026-11-22T10:00:00Z, or -7d for a week ago";

  @Override
  public StartPosition convert(String text) {
    return PositionConverter.positionOrOffset(text)
        .filter(position -> !(position instanceof StartPosition.Earliest))
        .orElseThrow(() -> PositionConverter.invalid(text, FORMS));
  }
}
