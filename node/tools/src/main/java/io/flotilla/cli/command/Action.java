package io.flotilla.cli.command;

import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Format;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.settings.Setting;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;

/**
 * The base class of executable commands. It rejects unsupported formats. A subclass only declares
 * the type of its output and produces it. Confined to the main thread.
 *
 * @param <O> the JSON output: a record, a list of records, or a message of the protocol. A test
 *     pins its fields
 */
@Command
public abstract class Action<O> {

  @ArgGroup(validate = false, heading = "%nEvery command:%n", order = 100)
  OutputOptions everywhere = new OutputOptions();

  private Map<String, String> environment = Map.of();
  private @Nullable Format chosen;

  /** Runs the command. Throws {@link CliException} for errors that the user can fix. */
  protected abstract ExitCode run(Printer printer) throws Exception;

  /** The format without {@code -o}. */
  protected Format defaultFormat() {
    return Format.TABLE;
  }

  /** Whether the output is events, which allows {@code -o value} and templates. */
  protected boolean givesEvents() {
    return false;
  }

  /** Whether the environment may set the format; false: only {@code -o} may. */
  protected boolean outputByEnvironment() {
    return true;
  }

  /** The environment variables. Empty before {@link #execute}. */
  final Map<String, String> environment() {
    return environment;
  }

  /** Whether times are shown in UTC. */
  protected final boolean utc() {
    return everywhere.utc;
  }

  /** Whether errors are shown with all details. */
  public final boolean verbose() {
    return everywhere.verbose;
  }

  /** The requested output format. */
  public final Format format() {
    if (everywhere.format != null) {
      return everywhere.format;
    }
    return chosen == null ? defaultFormat() : chosen;
  }

  /** The effective format. A configured format for events only is ignored for other output. */
  private Format chosen() {
    if (everywhere.format != null || !outputByEnvironment()) {
      return format();
    }
    String output = Setting.OUTPUT.in(environment);
    if (output.isEmpty()) {
      return defaultFormat();
    }
    Format format =
        Format.parse(output)
            .orElseThrow(
                () ->
                    CliException.usage(
                        "cannot use the output \"" + output + "\" of " + Setting.OUTPUT.variable(),
                        "it is none of table, wide, json, ndjson, value",
                        "correct it, or override it with --output"));
    return format.eventsOnly() && !givesEvents() ? defaultFormat() : format;
  }

  /** Runs the common checks, then the command. */
  public final ExitCode execute(Terminal terminal) throws Exception {
    environment = terminal.environment();
    Setting.mistyped(environment)
        .forEach(
            (variable, meant) ->
                terminal.note(
                    "note: " + variable + " is not a known variable; did you mean " + meant + "?"));
    Format format = chosen();
    chosen = format;

    if (format.eventsOnly() && !givesEvents()) {
      throw CliException.usage(
          "cannot write this answer with --output value or a template",
          "only events have a value, key and headers",
          "use -o table, wide, json or ndjson");
    }
    return run(new Printer(terminal, format));
  }
}
