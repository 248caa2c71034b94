package io.flotilla.cli.group;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.TypedName;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code flotilla group delete NAME}: deletes a group, or with {@code --topic} only its committed
 * offsets in that topic. Asks for the name to be typed, or requires {@code --yes}.
 */
@Examples(
    value = {
      "flotilla group delete billing --yes",
      "flotilla group delete billing --dry-run",
      "flotilla group delete billing --topic orders --yes"
    },
    seeAlso = {"flotilla group list"})
final class GroupDeleteCommand extends ClusterAction<GroupDeleteCommand.Output> {

  /** The consumer group that was deleted, or would be. */
  record Output(String name, @Nullable String topic, int partitions, boolean deleted) {}

  @Parameters(paramLabel = "NAME", description = "The consumer group.")
  String name = "";

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description =
          "Deletes only the committed offsets in this topic. The group may have members, but"
              + " none that reads the topic.")
  @Nullable String topic;

  @Option(
      names = {"-y", "--yes"},
      description = "Does not ask for confirmation. Required without a terminal.")
  boolean yes;

  @Option(names = "--dry-run", description = "Shows what would be deleted, and exits with 3.")
  boolean dryRun;

  @Override
  protected String group() {
    return name;
  }

  @Override
  protected String intent() {
    return "delete consumer group \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    TypedName sure = TypedName.of("consumer group", name, "delete", "deleted");
    Terminal terminal = printer.terminal();
    if (!yes && !dryRun) {
      sure.requireTerminal(terminal);
    }
    delete(client.admin(), true);
    long partitions =
        client.admin().describeGroup(name).partitions().stream()
            .filter(each -> topic == null || each.partition().topic().equals(topic))
            .count();
    if (!dryRun) {
      if (!yes) {
        terminal.note(
            "This deletes "
                + (topic == null ? "consumer group " + name + " and " : "")
                + "the offsets that "
                + (topic == null ? "it" : "consumer group " + name)
                + " has committed in "
                + Text.count(partitions, "partition")
                + (topic == null ? "" : " of topic " + topic)
                + ", permanently.");
        sure.ask(terminal, () -> topic == null ? 0 : client.admin().describeTopic(topic).topicId());
      }
      delete(client.admin(), false);
    }
    printer.one(new Output(name, topic, (int) partitions, !dryRun), GroupDeleteCommand::text);
    return dryRun ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }

  private void delete(Admin admin, boolean plan) {
    if (topic == null) {
      admin.deleteGroup(name, plan);
    } else {
      admin.deleteGroupTopic(name, topic, plan);
    }
  }

  private static List<String> text(Output group) {
    String what =
        (group.topic() == null ? "" : "what was committed in topic " + group.topic() + " by ")
            + "consumer group "
            + group.name()
            + " ("
            + Text.count(group.partitions(), "partition")
            + ")";
    return List.of(
        group.deleted()
            ? "deleted " + what + ". Next: flotilla group list"
            : "would delete " + what + ". Nothing changed.");
  }
}
