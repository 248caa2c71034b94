package io.flotilla.cli.group;

import io.flotilla.cli.command.PositionConverter;
import io.flotilla.client.StartPosition;
import picocli.CommandLine.ITypeConverter;

/** Parses the target of a group reset: an offset, or a position as in other commands. */
final class ToConverter implements ITypeConverter<StartPosition> {

  static final String FORMS =
      "earliest, latest, OFFSET, time:2026-11-22T10:00:00Z, or -15m for 15 minutes ago";

  @Override
  public StartPosition convert(String text) {
    return PositionConverter.positionOrOffset(text)
        .orElseThrow(() -> PositionConverter.invalid(text, FORMS));
  }
}
