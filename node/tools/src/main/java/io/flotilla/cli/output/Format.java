package io.flotilla.cli.output;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The output format that {@code -o} selects: one of the kinds, or a template with fields in double
 * braces. Immutable. {@code value} and templates apply to events only.
 */
public record Format(Kind kind, String template) {

  /** The kinds of output format. */
  public enum Kind {
    TABLE,
    WIDE,
    JSON,
    NDJSON,

    VALUE,
    TEMPLATE
  }

  public static final Format TABLE = new Format(Kind.TABLE, "");

  private static final List<Kind> NAMED =
      List.of(Kind.TABLE, Kind.WIDE, Kind.JSON, Kind.NDJSON, Kind.VALUE);

  /** The format of this name; empty when there is none. */
  public static Optional<Format> parse(String text) {
    if (text.contains("{{")) {
      return Optional.of(new Format(Kind.TEMPLATE, text));
    }
    return NAMED.stream()
        .filter(kind -> kind.name().toLowerCase(Locale.ROOT).equals(text))
        .map(kind -> new Format(kind, ""))
        .findFirst();
  }

  /** Whether output and errors are machine-readable. */
  public boolean structured() {
    return kind == Kind.JSON || kind == Kind.NDJSON;
  }

  /** Whether the format applies only to events. */
  public boolean eventsOnly() {
    return kind == Kind.VALUE || kind == Kind.TEMPLATE;
  }
}
