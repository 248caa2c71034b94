package io.flotilla.cli.work;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.PositionConverter;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.StartPosition;
import io.flotilla.client.WorkOptions;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code flotilla work TOPIC… --group NAME -- COMMAND…}: a worker of a work group. */
@Examples(
    value = {
      "flotilla work orders --group shipping --max 1 -- cat",
      "flotilla work orders --group mail --concurrency 50 -- sh -c 'echo $FLOTILLA_KEY; cat'",
      "flotilla work orders --group checks --max-attempts 3 --until-idle 2s -- grep amount"
    },
    seeAlso = {"flotilla group describe", "flotilla group jobs", "flotilla subscribe"})
public final class WorkCommand extends ClusterAction<WorkOutput> {

  private static final Duration NEVER = ChronoUnit.FOREVER.getDuration();
  private static final String FORM = "flotilla work TOPIC --group NAME -- COMMAND";

  @Spec @Nullable CommandSpec spec;

  @Parameters(
      paramLabel = "TOPIC... -- COMMAND",
      arity = "1..*",
      description =
          "Topics, or patterns with * as a wildcard, and the command. It runs once for each event,"
              + " with the value on standard input, and with FLOTILLA_KEY, FLOTILLA_KEY_BASE64,"
              + " FLOTILLA_TOPIC, FLOTILLA_PARTITION, FLOTILLA_OFFSET and FLOTILLA_ATTEMPT. Exit"
              + " code 0 acknowledges the event. Otherwise it is retried, and the last line of"
              + " standard error is kept as the reason.")
  List<String> words = List.of();

  @Option(
      names = {"-g", "--group"},
      paramLabel = "NAME",
      required = true,
      description = "The work group. Its workers share the events.")
  String group = "";

  @Option(
      names = "--concurrency",
      paramLabel = "N",
      description = "How many commands run at a time. Default: 1.")
  int concurrency = 1;

  @Option(
      names = "--unordered",
      description = "Events of one key may run at the same time. All workers must agree.")
  boolean unordered;

  @Option(
      names = "--from",
      paramLabel = "POSITION",
      converter = PositionConverter.class,
      description =
          "Where a new group begins: earliest, latest, or a time such as -15m. Default: earliest.")
  StartPosition from = StartPosition.earliest();

  @Option(
      names = {"-n", "--max"},
      paramLabel = "N",
      description = "Stops after this many runs of the command, failed ones included.")
  long max = Long.MAX_VALUE;

  @Option(
      names = "--until-idle",
      paramLabel = "DURATION",
      description = "Stops when no event has come for this long, also if some wait for a retry.")
  Duration untilIdle = NEVER;

  @Option(
      names = "--stop-timeout",
      paramLabel = "DURATION",
      description =
          "How long running commands may go on after Ctrl-C or SIGTERM. Then they are killed, and"
              + " their events are delivered again. Default: 30s.")
  Duration stopTimeout = Duration.ofSeconds(30);

  @ArgGroup(validate = false, heading = "%nFailures:%n", order = 80)
  RetryFlags retries = new RetryFlags();

  @Override
  protected String group() {
    return group;
  }

  @Override
  protected String intent() {
    return "work in group \"" + group + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer)
      throws IOException, InterruptedException {
    List<String> typed = Objects.requireNonNull(spec).commandLine().getParseResult().originalArgs();
    int dashes = typed.indexOf("--");
    if (dashes < 0 || dashes == typed.size() - 1) {
      throw cannot("no command follows --", FORM);
    }
    int topics = words.size() - (typed.size() - dashes - 1);
    if (topics <= 0) {
      throw cannot("no topic is named before --", FORM);
    }
    WorkOptions options = options(words.subList(0, topics));
    var unused = client.admin().describeCluster(false); // Fails early if unreachable.
    Working.Limits limits = new Working.Limits(max, untilIdle, stopTimeout);
    try (Watchdog watchdog = new Watchdog()) {
      Program program = new Program(words.subList(topics, words.size()), watchdog, printer);
      new Working(client, options, program, printer.terminal(), limits)
          .run(done -> report(done, printer));
    }
    return ExitCode.DONE;
  }

  private static void report(WorkOutput done, Printer printer) {
    if (printer.format().structured()) {
      printer.one(done);
    } else {
      printer.note(done.text()); // Standard output belongs to the commands.
    }
  }

  private WorkOptions options(List<String> topics) {
    if (max < 1) {
      throw cannot("--max must be at least 1, found " + max, "leave it out for no limit");
    }
    try {
      return retries.applyTo(
          WorkOptions.of(group, topics)
              .concurrency((int) Math.min(concurrency, max))
              .unordered(unordered)
              .from(from)
              .closeTimeout(NEVER) // --job-timeout and --stop-timeout limit each command.
              .clientId("flotilla-cli"));
    } catch (IllegalArgumentException e) {
      throw cannot(String.valueOf(e.getMessage()), "flotilla work --help");
    }
  }
}
