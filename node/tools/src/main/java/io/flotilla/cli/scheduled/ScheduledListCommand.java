package io.flotilla.cli.scheduled;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ScheduledEvent;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla scheduled list TOPIC}. */
@Examples(
    value = {
      "flotilla scheduled list notifications",
      "flotilla scheduled list notifications --max 1000 -o ndjson"
    },
    seeAlso = {"flotilla scheduled cancel", "flotilla publish"})
final class ScheduledListCommand extends WatchableAction<List<ScheduledListCommand.Row>> {

  private static final int EVENTS_MAX = 100_000;

  /** An event that waits for its due time. */
  record Row(
      String id,
      @Nullable String key,
      @Nullable String keyBase64,
      Instant due,
      int partition,
      long bytes,
      String user,
      long revision) {}

  @Parameters(paramLabel = "TOPIC", description = "The topic.")
  String topic = "";

  @Option(
      names = "--max",
      paramLabel = "N",
      description = "Lists at most this many events, up to 100,000. Default: 100.")
  int max = 100;

  @Override
  protected String topic() {
    return topic;
  }

  @Override
  protected String intent() {
    return "list the scheduled events of \"" + topic + "\"";
  }

  @Override
  protected void queryAndPrint(FlotillaClient client, Printer printer) {
    if (max < 1 || max > EVENTS_MAX) {
      throw cannot("--max is " + max, "give 1 to " + EVENTS_MAX);
    }
    List<Row> found =
        client.scheduler().list(topic).limit(max + 1L).map(ScheduledListCommand::row).toList();
    Table<Row> table =
        new Table<Row>()
            .text("ID", Row::id)
            .text("KEY", Row::key)
            .wideText("KEY IN BASE64", Row::keyBase64)
            .number("DUE", row -> Text.time(row.due(), utc()))
            .number("SIZE", row -> Text.bytes(row.bytes()))
            .wideNumber("PARTITION", Row::partition)
            .number("REVISION", row -> String.valueOf(row.revision()))
            .text("USER", Row::user);
    printer.list(found.stream().limit(max).toList(), table, topic + " has no scheduled events");
    if (found.size() > max) {
      printer.note("More events wait. Raise --max to see them.");
    }
    if (Boolean.TRUE.equals(client.admin().describeTopic(topic).settings().schedulePaused())) {
      String resume = "flotilla topic alter " + topic + " --reset schedule.paused";
      printer.note("They are paused. To resume: " + resume);
    }
  }

  private static Row row(ScheduledEvent event) {
    byte[] key = event.key();
    return new Row(
        event.id(),
        event.keyText(),
        key == null ? null : Base64.getEncoder().encodeToString(key),
        event.due(),
        event.partition(),
        event.sizeBytes(),
        event.user(),
        event.revision());
  }
}
