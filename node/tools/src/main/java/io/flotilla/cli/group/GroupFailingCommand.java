package io.flotilla.cli.group;

import com.google.common.base.Strings;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.client.FlotillaClient;
import io.flotilla.doctor.WorkText;
import io.flotilla.proto.v1.FailingEvent;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla group failing GROUP [TOPIC]}. */
@Examples(
    value = {
      "flotilla group failing mailer",
      "flotilla group failing mailer notifications --max 1000 -o ndjson"
    },
    seeAlso = {"flotilla group retry", "flotilla group skip", "flotilla get"})
final class GroupFailingCommand extends WatchableAction<List<GroupFailingCommand.Row>> {

  private static final int EVENTS_MAX = 100_000;

  /** An open event that has had an attempt. Later events of its key wait for it. */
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
      @Nullable String deadLetterError) {}

  @Parameters(index = "0", paramLabel = "GROUP", description = "The work group.")
  String name = "";

  @Parameters(index = "1", arity = "0..1", paramLabel = "TOPIC", description = "Only this topic.")
  String topic = "";

  @Option(
      names = "--max",
      paramLabel = "N",
      description = "Lists at most this many events, up to 100,000. Default: 100.")
  int max = 100;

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
    return "list the failing events of group \"" + name + "\"";
  }

  @Override
  protected void queryAndPrint(FlotillaClient client, Printer printer) {
    if (max < 1 || max > EVENTS_MAX) {
      throw cannot("--max is " + max, "give 1 to " + EVENTS_MAX);
    }
    List<FailingEvent> found = client.admin().workGroups().listFailing(name, topic, max + 1);
    Table<Row> table =
        new Table<Row>()
            .text("TOPIC", Row::topic)
            .number("EVENT", row -> row.partition() + "@" + row.offset())
            .text("KEY", Row::key)
            .number("ATTEMPTS", Row::attempts)
            .text("NEXT TRY", GroupFailingCommand::next)
            .text("REASON", GroupFailingCommand::reason);
    List<Row> rows = found.stream().limit(max).map(GroupFailingCommand::row).toList();
    printer.list(rows, table, "no event of " + name + " is failing");
    if (found.size() > max) {
      printer.terminal().note("More events are failing. Raise --max to see them.");
    }
  }

  private static String next(Row row) {
    Instant due = row.nextAttempt();
    Duration left = due == null ? Duration.ZERO : Duration.between(Instant.now(), due);
    return switch (row.state()) {
      case "waiting" -> left.toMillis() > 0 ? "in " + DisplayFormat.span(left) : "now";
      case "leased" -> "running";
      case "dead_lettering" -> "dead letter";
      default -> row.state();
    };
  }

  private static String reason(Row row) {
    return row.deadLetterError() == null
        ? row.reason()
        : "not copied: " + row.deadLetterError() + "; " + row.reason();
  }

  private static Row row(FailingEvent event) {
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
        Strings.emptyToNull(event.getDeadLetterError()));
  }
}
