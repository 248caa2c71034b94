package io.flotilla.cli.error;

import io.flotilla.cli.output.Format;
import io.flotilla.cli.output.Json;
import io.flotilla.cli.output.Text;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An error message for users and scripts, of at most four lines. Immutable. */
public record ErrorReport(
    String reason,
    int code,
    String message,
    @Nullable String where,
    @Nullable String because,
    @Nullable String hint,
    @Nullable String docs) {

  /** This report, with a suggestion for a misspelled name. */
  public ErrorReport suggesting(String name) {
    return new ErrorReport(
        reason,
        code,
        message,
        where,
        because,
        "did you mean \"" + name + "\"? If not: " + hint,
        docs);
  }

  /** Formats the report in the format that {@code -o} selects. */
  public List<String> lines(Format format) {
    return switch (format.kind()) {
      case JSON -> List.of(Json.pretty(this));
      case NDJSON -> List.of(Json.line(this));
      default -> text();
    };
  }

  private List<String> text() {
    List<String> lines = new ArrayList<>();
    lines.add("error: " + Text.printable(message) + " (" + reason + ")");
    add(lines, "asked  ", where);
    add(lines, "because", because);
    add(lines, "do     ", hint);
    return lines;
  }

  private static void add(List<String> lines, String label, @Nullable String text) {
    if (text != null) {
      lines.add("  " + label + " " + Text.printable(text));
    }
  }
}
