package io.flotilla.cli.output;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;

/**
 * Prints a command's output in the format that {@code -o} selects. It decides only the format,
 * never the content. Confined to the command's thread.
 */
public final class Printer {

  /** The escape sequence that moves the cursor to the top and clears the screen. */
  private static final byte[] FROM_THE_TOP = "\u001b[H\u001b[J".getBytes(StandardCharsets.UTF_8);

  private final Terminal terminal;
  private final Format format;
  private final boolean samples;

  public Printer(Terminal terminal, Format format) {
    this(terminal, format, false);
  }

  private Printer(Terminal terminal, Format format, boolean samples) {
    this.terminal = terminal;
    this.format = format;
    this.samples = samples;
  }

  /**
   * A printer for repeated output. On a terminal it redraws the screen. Otherwise it prints each
   * result, even a list, as one line of JSON.
   */
  public Printer watching() {
    boolean drawn = terminal.outIsLive() && !format.structured();
    return new Printer(terminal, drawn ? format : new Format(Format.Kind.NDJSON, ""), true);
  }

  /** Call before each repeated result. Clears the screen if the output is redrawn. */
  public void sample() {
    if (samples && !format.structured()) {
      terminal.write(FROM_THE_TOP);
    }
  }

  /** Prints one record or message, using the function for text output. */
  public <R> void one(R reply, Function<R, List<String>> text) {
    switch (format.kind()) {
      case JSON -> terminal.line(Json.pretty(reply));
      case NDJSON -> terminal.line(Json.line(reply));
      default -> text.apply(reply).forEach(terminal::line);
    }
    terminal.flush();
  }

  /** Prints one record, or these lines as text output. */
  public void one(Object reply, String... lines) {
    one(reply, same -> List.of(lines));
  }

  /** Prints records. Text output is a table, or a note if there are none. */
  public <R extends Record> void list(List<R> outputs, Table<R> table, String whenEmpty) {
    if (outputs.isEmpty() && !format.structured()) {
      terminal.note(whenEmpty);
      terminal.flush();
    } else {
      list(outputs, all -> table.render(all, wide()));
    }
  }

  /** Prints records, using the function for text output. */
  public <R extends Record> void list(List<R> outputs, Function<List<R>, List<String>> text) {
    switch (format.kind()) {
      case JSON -> terminal.line(Json.pretty(outputs));
      case NDJSON -> {
        if (samples) {
          terminal.line(Json.line(outputs));
        } else {
          outputs.forEach(reply -> terminal.line(Json.line(reply)));
        }
      }
      default -> text.apply(outputs).forEach(terminal::line);
    }
    terminal.flush();
  }

  /** See {@link Terminal#note}. */
  public void note(String text) {
    terminal.note(text);
  }

  /** Whether {@code -o wide} was given. */
  public boolean wide() {
    return format.kind() == Format.Kind.WIDE;
  }

  public Format format() {
    return format;
  }

  public Terminal terminal() {
    return terminal;
  }
}
