package io.flotilla.cli;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ErrorReport;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.BrokenPipeException;
import io.flotilla.cli.output.Format;
import io.flotilla.cli.output.OutputException;
import io.flotilla.cli.output.Terminal;
import io.flotilla.text.FileAccessAdvice;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * The entry point: parses the command line, runs one command on the main thread, and exits with its
 * code. All errors are printed here, in one format.
 */
public final class Main {

  /** What {@code flotilla} prints without arguments. */
  private static final List<String> WELCOME =
      List.of(
          "Flotilla: a clustered event broker, replicated by Raft.",
          "",
          "  try it      flotilla demo",
          "  start       flotilla up --dev                      (keep it running; use a new shell)",
          "  publish     echo hello | flotilla publish orders   (--dev creates the topic)",
          "  subscribe   flotilla subscribe orders --from earliest",
          "  search      flotilla search orders --where value~hello",
          "  inspect     flotilla cluster describe",
          "",
          "flotilla --help lists all commands. Each has examples in its own --help.");

  private Main() {}

  public static void main(String[] args) {
    // Some locales, such as Arabic and Persian, have digits that scripts and logs do not expect.
    Locale.setDefault(Locale.ROOT);
    Terminal terminal = Terminal.system();
    if (Collections.indexOfSubList(FlotillaCommand.normalize(args), List.of("node", "run")) != 0) {
      Thread.setDefaultUncaughtExceptionHandler(new FatalErrors()); // A node has its own rules.
    }
    System.exit(run(args, terminal));
  }

  /** Runs a command line. Tests pass their own streams. */
  public static int run(String[] args, Terminal terminal) {
    try {
      int code = parseAndRun(args, terminal);
      terminal.flush();
      return code;
    } catch (BrokenPipeException readerHasEnough) {
      return ExitCode.DONE.number();
    } catch (OutputException e) {
      return fail(notWritten(e), UsageErrors.formatOf(args), terminal);
    }
  }

  private static int parseAndRun(String[] args, Terminal terminal) {
    if (args.length == 0) {
      WELCOME.forEach(terminal::line);
      return ExitCode.DONE.number();
    }
    List<String> words = FlotillaCommand.normalize(args);
    CommandLine root = FlotillaCommand.parser(words, terminal);
    try {
      ParseResult parsed = root.parseArgs(words.toArray(String[]::new));
      CommandLine command = parsed.asCommandLineList().get(parsed.asCommandLineList().size() - 1);
      if (command.isUsageHelpRequested()) {
        Ansi ansi = terminal.colours() && !noColor(args) ? Ansi.ON : Ansi.OFF;
        terminal.line(command.getUsageMessage(ansi).stripTrailing());
        return ExitCode.DONE.number();
      }
      UsageErrors.refuseRepeatedOptions(command);
      if (command.getCommandSpec().userObject() instanceof Action<?> action) {
        return run(action, terminal);
      }
      throw UsageErrors.verbMissing(command);
    } catch (ParameterException e) {
      return fail(UsageErrors.of(e).report(), UsageErrors.formatOf(args), terminal);
    } catch (CliException e) {
      return fail(e.report(), UsageErrors.formatOf(args), terminal);
    }
  }

  private static boolean noColor(String[] args) {
    return Arrays.asList(args).contains("--no-color");
  }

  private static int run(Action<?> action, Terminal terminal) {
    try {
      return action.execute(terminal).number();
    } catch (BrokenPipeException | OutputException outputEnds) {
      throw outputEnds;
    } catch (Exception e) {
      ErrorReport report = e instanceof CliException known ? known.report() : report(e);
      int code = fail(report, action.format(), terminal);
      trace(e, action, terminal);
      return code;
    }
  }

  /** Reports a file system error as a local problem, and any other exception as a bug. */
  private static ErrorReport report(Exception e) {
    Throwable cause = e instanceof UncheckedIOException && e.getCause() != null ? e.getCause() : e;
    if (cause instanceof FileSystemException file && file.getFile() != null) {
      return CliException.local(
              "cannot use " + file.getFile(), because(file), "fix that, or use another path")
          .report();
    }
    return new ErrorReport(
        "INTERNAL",
        ExitCode.NO.number(),
        "internal error in flotilla: " + e,
        null,
        "this is a bug in flotilla",
        "run it again with --verbose and report what it shows",
        null);
  }

  /** Reports a failed write to standard output. Earlier output may be truncated. */
  private static ErrorReport notWritten(OutputException e) {
    return CliException.local(
            "cannot write to standard output: " + e.getMessage(),
            "the output may end in the middle of a line",
            "free disk space, or write elsewhere, and run it again")
        .report();
  }

  private static String because(FileSystemException file) {
    return switch (file) {
      case AccessDeniedException _ -> FileAccessAdvice.denied(Path.of(file.getFile()));
      case FileAlreadyExistsException _ -> "it already exists, and is not a folder";
      case NoSuchFileException _ -> "there is no such file";
      default -> String.valueOf(file.getReason());
    };
  }

  private static int fail(ErrorReport report, Format format, Terminal terminal) {
    terminal.progress("");
    try {
      terminal.flush();
    } catch (BrokenPipeException | OutputException alsoLost) {
      terminal.progress(""); // Report the original error instead.
    }
    report.lines(format).forEach(terminal::note);
    return report.code();
  }

  private static void trace(Exception e, Action<?> action, Terminal terminal) {
    if (action.verbose()) {
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        terminal.note("  " + cause);
        for (StackTraceElement frame : cause.getStackTrace()) {
          terminal.note("      at " + frame);
        }
      }
    }
  }
}
