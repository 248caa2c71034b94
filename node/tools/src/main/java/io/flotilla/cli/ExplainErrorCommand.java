package io.flotilla.cli;

import com.google.rpc.Code;
import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.ErrorSpec;
import io.flotilla.proto.types.v1.Retry;
import io.flotilla.retry.ErrorCatalogue;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;

/**
 * {@code flotilla explain error [REASON...]}: shows entries of the protocol's error catalogue. Also
 * explains the few reasons that only the command line reports.
 */
@Examples(
    value = {
      "flotilla explain error TOPIC_NOT_FOUND",
      "flotilla explain error",
      "flotilla explain error DISK_FULL OUTCOME_UNKNOWN -o json"
    },
    seeAlso = {"flotilla doctor", "flotilla help"})
final class ExplainErrorCommand extends Action<List<ExplainErrorCommand.Row>> {

  /** An error reason. */
  record Row(
      String reason,
      @Nullable String status,
      int exitCode,
      String because,
      String hint,
      String retry) {}

  private static final String PREFIX = "ERROR_REASON_";
  private static final String NEVER = "no: the request or the state must change first";

  private static final List<Row> OWN =
      List.of(
          own(
              "UNREACHABLE",
              ExitCode.UNREACHABLE,
              "none of the given servers could be reached, or none of them is a node",
              "start a cluster: flotilla up; or name a running node: --server HOST:PORT",
              "yes: nothing was done"),
          own(
              "USAGE",
              ExitCode.USAGE,
              "the command's arguments or its input are invalid",
              "see its help: flotilla help COMMAND",
              NEVER),
          own(
              "LOCAL",
              ExitCode.NO,
              "there is a problem with a file, a port or a process on this machine",
              "see the message, which names it",
              NEVER),
          own(
              "INTERRUPTED",
              ExitCode.INTERRUPTED,
              "Ctrl-C, or SIGTERM, ended the command before it was done",
              "see the message, which says what was completed",
              "it may be partly done: continue from where the message says"),
          own(
              "NOT_FOUND",
              ExitCode.NO,
              "the topic exists, but has no matching event",
              "see the message, which says what was searched",
              NEVER));

  @Parameters(
      paramLabel = "REASON",
      arity = "0..*",
      description =
          "The name in brackets in an error message, in upper or lower case. Default: all"
              + " reasons.")
  List<String> reasons = List.of();

  @Override
  protected ExitCode run(Printer printer) {
    List<Row> all = all();
    if (reasons.isEmpty()) {
      printer.list(all, table(), "");
      return ExitCode.DONE;
    }
    List<Row> asked = reasons.stream().map(reason -> find(all, reason)).toList();
    printer.list(asked, rows -> rows.stream().flatMap(ExplainErrorCommand::text).toList());
    return ExitCode.DONE;
  }

  private static Table<Row> table() {
    return new Table<Row>()
        .text("REASON", Row::reason)
        .number("EXIT", Row::exitCode)
        .text("BECAUSE", Row::because)
        .wideText("STATUS", Row::status)
        .wideText("DO", Row::hint)
        .wideText("RETRY", Row::retry);
  }

  private static Stream<String> text(Row row) {
    String status = row.status() == null ? "" : "gRPC " + row.status() + ", ";
    return Stream.of(
        row.reason() + " (" + status + "exit code " + row.exitCode() + ")",
        "  because " + row.because(),
        "  do      " + row.hint(),
        "  retry   " + row.retry());
  }

  private static Row find(List<Row> all, String reason) {
    String name = reason.toUpperCase(Locale.ROOT).replace('-', '_');
    String shortName = name.startsWith(PREFIX) ? name.substring(PREFIX.length()) : name;
    return all.stream()
        .filter(row -> row.reason().equals(shortName))
        .findFirst()
        .orElseThrow(() ->
            CliException.usage(
                "cannot explain \"" + reason + "\"",
                "no error has this reason",
                "see all: flotilla explain error; more: flotilla explain --help"));
  }

  private static List<Row> all() {
    List<Row> rows = new ArrayList<>();
    for (ErrorReason reason : ErrorReason.values()) {
      if (reason != ErrorReason.ERROR_REASON_UNSPECIFIED && reason != ErrorReason.UNRECOGNIZED) {
        rows.add(row(reason));
      }
    }
    rows.addAll(OWN);
    return rows;
  }

  private static Row row(ErrorReason reason) {
    ErrorSpec spec = ErrorCatalogue.spec(reason);
    return new Row(
        ErrorCatalogue.nameOf(reason),
        String.valueOf(Code.forNumber(spec.getCode())),
        ExitCode.of(reason).number(),
        spec.getBecause(),
        spec.getRemedy(),
        retry(spec.getRetry()));
  }

  private static Row own(
      String reason, ExitCode exitCode, String because, String hint, String retry) {
    return new Row(reason, null, exitCode.number(), because, hint, retry);
  }

  private static String retry(Retry retry) {
    return switch (retry) {
      case RETRY_ELSEWHERE -> "yes: on another node, or shortly on the same; nothing was written";
      case RETRY_LATER -> "yes: after the delay that the error names; nothing was written";
      case RETRY_UNKNOWN_OUTCOME ->
          "it may have happened: with the same producer id and sequence a retry is safe";
      case RETRY_NEVER, RETRY_UNSPECIFIED, UNRECOGNIZED -> NEVER;
    };
  }
}
