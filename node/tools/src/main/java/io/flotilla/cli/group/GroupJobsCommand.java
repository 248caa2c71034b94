package io.flotilla.cli.group;

import com.google.common.base.Strings;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.client.FlotillaClient;
import io.flotilla.doctor.WorkText;
import io.flotilla.proto.v1.JobFilter;
import io.flotilla.proto.v1.OpenJob;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla group jobs GROUP [TOPIC]}. */
@Examples(
    value = {
      "flotilla group jobs mailer",
      "flotilla group jobs mailer --state running",
      "flotilla group jobs mailer notifications --max 1000 -o ndjson"
    },
    seeAlso = {"flotilla group retry", "flotilla group skip", "flotilla get"})
final class GroupJobsCommand extends WatchableAction<List<GroupJobsCommand.Row>> {

  private static final int EVENTS_MAX = 100_000;

  /** A job that is running or failing. Later events of its key wait for it. */
  record Row(
      String topic,
      int partition,
      long offset,
      @Nullable String key,
      String state,
      int attempts,
      int failedAttempts,
      @Nullable Instant nextAttempt,
      String reason,
      @Nullable String deadLetterError,
      @Nullable String worker,
      @Nullable Instant started) {}

  @Parameters(index = "0", paramLabel = "GROUP", description = "The work group.")
  String name = "";

  @Parameters(index = "1", arity = "0..1", paramLabel = "TOPIC", description = "Only this topic.")
  String topic = "";

  @Option(
      names = "--max",
      paramLabel = "N",
      description = "Lists at most this many events, up to 100,000. Default: 100.")
  int max = 100;

  @Option(
      names = "--state",
      paramLabel = "STATE",
      description =
          "Only jobs that are running, failing (after any attempt without success), or parked.")
  String state = "";

  @Override
  protected String group() {
    return name;
  }

  @Override
  protected String topic() {
    return topic;
  }

  @Override
  protected String intent() {
    return "list the jobs of group \"" + name + "\"";
  }

  @Override
  protected void queryAndPrint(FlotillaClient client, Printer printer) {
    if (max < 1 || max > EVENTS_MAX) {
      throw cannot("--max is " + max, "give 1 to " + EVENTS_MAX);
    }
    List<OpenJob> found = client.admin().workGroups().listJobs(name, topic, filter(), max + 1);
    Table<Row> table =
        new Table<Row>()
            .text("TOPIC", Row::topic)
            .number("EVENT", row -> row.partition() + "@" + row.offset())
            .text("KEY", Row::key)
            .number("ATTEMPTS", row -> row.attempts() + (row.state().equals("running") ? 1 : 0))
            .text("NEXT TRY", GroupJobsCommand::next)
            .text("WORKER", Row::worker)
            .text("REASON", GroupJobsCommand::reason);
    List<Row> rows = found.stream().limit(max).map(GroupJobsCommand::row).toList();
    printer.list(
        rows,
        table,
        "no job of " + name + " is " + (state.isEmpty() ? "running or failing" : state));
    if (found.size() > max) {
      printer.note("There are more. Raise --max to see them.");
    }
  }

  private JobFilter filter() {
    return switch (state) {
      case "" -> JobFilter.JOB_FILTER_UNSPECIFIED;
      case "running" -> JobFilter.JOB_FILTER_RUNNING;
      case "failing" -> JobFilter.JOB_FILTER_FAILING;
      case "parked" -> JobFilter.JOB_FILTER_PARKED;
      default ->
          throw cannot(
              "--state is " + DisplayFormat.printable(state), "give running, failing or parked");
    };
  }

  private static String next(Row row) {
    Instant due = row.nextAttempt();
    Duration left = due == null ? Duration.ZERO : Duration.between(Instant.now(), due);
    return switch (row.state()) {
      case "waiting" -> left.toMillis() > 0 ? "in " + DisplayFormat.span(left) : "now";
      case "running" ->
          "running for "
              + DisplayFormat.span(
                  Duration.between(Objects.requireNonNull(row.started()), Instant.now()).abs());
      case "dead_lettering" -> "dead letter";
      default -> row.state();
    };
  }

  private static String reason(Row row) {
    String reason = WorkText.brief(row.reason());
    return row.deadLetterError() == null
        ? reason
        : "not copied: " + row.deadLetterError() + "; " + reason;
  }

  private static Row row(OpenJob event) {
    return new Row(
        event.getTopic(),
        event.getPartition(),
        event.getOffset(),
        WorkText.key(event),
        WorkText.state(event).toLowerCase(Locale.ROOT),
        event.getDeliveryAttempts(),
        event.getFailedAttempts(),
        event.getNextAttemptUnixMs() == 0
            ? null
            : Instant.ofEpochMilli(event.getNextAttemptUnixMs()),
        event.getReason(),
        Strings.emptyToNull(event.getDeadLetterError()),
        Strings.emptyToNull(event.getWorker()),
        event.getStartedUnixMs() == 0 ? null : Instant.ofEpochMilli(event.getStartedUnixMs()));
  }
}
