package io.flotilla.cli.subscribe;

import io.flotilla.cli.output.Format;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Terminal;
import io.flotilla.client.ReceivedEvent;

/** Writes events one by one in one of the output formats. Confined to the command's thread. */
public interface EventWriter {

  /** Called before the first event. */
  default void begin() {}

  void write(ReceivedEvent event);

  /** Called after the last event. */
  default void end() {}

  /** The writer for a single event, whose JSON is an object instead of a list. */
  static EventWriter one(Printer printer) {
    return printer.format().kind() == Format.Kind.JSON
        ? event -> printer.terminal().line(EventJson.line(event))
        : of(printer, false, false);
  }

  /**
   * The writer for the requested format.
   *
   * @param topics whether events may come from several topics; tables then show the topic
   */
  static EventWriter of(Printer printer, boolean utc, boolean topics) {
    return switch (printer.format().kind()) {
      case JSON -> new ArrayWriter(printer.terminal());
      case NDJSON -> event -> printer.terminal().line(EventJson.line(event));
      case TABLE -> new EventTable(printer.terminal(), utc, false, topics);
      case WIDE -> new EventTable(printer.terminal(), utc, true, topics);
      case TEMPLATE -> new TemplateWriter(printer.format().template(), printer.terminal());
      case VALUE -> event -> writeValue(event, printer.terminal());
    };
  }

  /** Writes the bytes of the value and a line feed. A tombstone is an empty line. */
  private static void writeValue(ReceivedEvent event, Terminal terminal) {
    byte[] value = event.value();
    if (value != null) {
      terminal.write(value);
    }
    terminal.line("");
  }
}
