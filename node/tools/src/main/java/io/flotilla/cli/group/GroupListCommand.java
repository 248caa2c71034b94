package io.flotilla.cli.group;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupDescription;
import io.flotilla.doctor.GroupText;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;

/** {@code flotilla group list [PREFIX]}. */
@Examples(
    value = {"flotilla group list", "flotilla group list billing", "flotilla group list -o ndjson"},
    seeAlso = {"flotilla group describe"})
final class GroupListCommand extends WatchableAction<List<GroupListCommand.Row>> {

  /** A consumer group or a work group. */
  record Row(
      String name,
      String kind,
      String state,
      String protocol,
      int members,
      long generation,
      @Nullable Integer coordinator,
      Instant created) {}

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      description = "Only names that begin with this.")
  String prefix = "";

  @Override
  protected String intent() {
    return "list consumer groups";
  }

  @Override
  protected void queryAndPrint(FlotillaClient client, Printer printer) {
    List<Row> rows = client.admin().listGroups(prefix).stream().map(GroupListCommand::row).toList();
    Table<Row> table =
        new Table<Row>()
            .text("GROUP", Row::name)
            .text("KIND", Row::kind)
            .text("STATE", Row::state)
            .number("MEMBERS", Row::members)
            .text("CREATED", row -> Text.time(row.created(), utc()))
            .wideText("PROTOCOL", Row::protocol)
            .wideNumber("GENERATION", row -> String.valueOf(row.generation()))
            .wideNumber("COORDINATOR", Row::coordinator);
    printer.list(rows, table, whenEmpty());
  }

  private static Row row(GroupDescription group) {
    return new Row(
        group.name(),
        GroupText.word(group.kind()),
        GroupText.word(group.state()),
        GroupText.protocol(group),
        group.memberCount(),
        group.generation(),
        group.coordinator(),
        group.created());
  }

  private String whenEmpty() {
    return prefix.isEmpty()
        ? "no consumer groups. Next: flotilla subscribe TOPIC --group NAME"
        : "no consumer groups begin with \"" + prefix + "\"";
  }
}
