package io.flotilla.cli.command;

import io.flotilla.cli.output.Format;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options that every command has. Filled by the parser, then only read. */
public final class OutputOptions {

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      converter = FormatConverter.class,
      description =
          "table, wide, json or ndjson; for events also value, or a template such as"
              + " '{{key}}\\t{{value}}'. FLOTILLA_OUTPUT sets the default.")
  @Nullable Format format;

  @Option(names = "--utc", description = "Shows times in UTC instead of local time.")
  boolean utc;

  @Option(names = "--no-color", description = "Turns off colours, as NO_COLOR and TERM=dumb do.")
  boolean noColor;

  @Option(
      names = {"-v", "--verbose"},
      description = "Shows the stack trace of an error.")
  boolean verbose;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  boolean help;

  /** Parses the value of {@code --output}. */
  static final class FormatConverter implements ITypeConverter<Format> {

    @Override
    public Format convert(String text) {
      return Format.parse(text)
          .orElseThrow(
              () ->
                  new TypeConversionException(
                      "\"" + text + "\" is none of table, wide, json, ndjson, value"));
    }
  }
}
