package io.flotilla.cli.topic;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla topic list [PREFIX]}. */
@Examples(
    value = {
      "flotilla topic list",
      "flotilla topic list orders. --by-size",
      "flotilla topic list --watch"
    },
    seeAlso = {"flotilla topic describe"})
final class TopicListCommand extends WatchableAction<List<TopicListCommand.Row>> {

  record Row(
      String name,
      long topicId,
      int partitions,
      int replicas,
      Instant created,
      @Nullable Long storedBytes,
      String restore) {}

  private static final Comparator<Row> LARGEST_FIRST =
      Comparator.comparing(Row::storedBytes, Comparator.nullsLast(Comparator.reverseOrder()));

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      description = "Only names that begin with this.")
  String prefix = "";

  @Option(names = "--by-size", description = "The largest topics first. SIZE counts one replica.")
  boolean bySize;

  @Override
  protected String intent() {
    return "list topics";
  }

  @Override
  protected void queryAndPrint(FlotillaClient client, Printer printer) {
    List<Row> rows =
        client.admin().listTopics(prefix, true).stream()
            .map(
                topic ->
                    new Row(
                        topic.name(),
                        topic.topicId(),
                        topic.partitionCount(),
                        topic.replicationFactor(),
                        topic.created(),
                        topic.storedBytes(),
                        topic.restore()))
            .sorted(bySize ? LARGEST_FIRST : Comparator.comparing(Row::name))
            .toList();
    Table<Row> table =
        new Table<Row>()
            .text("TOPIC", Row::name)
            .number("PARTITIONS", Row::partitions)
            .number("REPLICAS", Row::replicas)
            .number("SIZE", row -> Text.bytesOrNone(row.storedBytes()))
            .text("CREATED", row -> Text.time(row.created(), utc()))
            .wideNumber("ID", row -> String.valueOf(row.topicId()));
    if (rows.stream().anyMatch(row -> !row.restore().isEmpty())) {
      table.text("FILLED BY", Row::restore);
    }
    printer.list(rows, table, whenEmpty());
  }

  private String whenEmpty() {
    return prefix.isEmpty()
        ? "no topics. Next: flotilla topic create NAME"
        : "no topics begin with \"" + prefix + "\"";
  }
}
