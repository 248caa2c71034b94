package io.flotilla.cli.migrate;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.local.Server;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.TopicChange;
import io.flotilla.migration.MigrationPlan.Topic;
import io.flotilla.proto.v1.TopicSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Parameters;

/** {@code flotilla migrate finish FILE [TOPIC...]}. */
@Examples(
    value = {"flotilla migrate finish kafka.json", "flotilla migrate finish kafka.json orders"},
    notes = {
      "Sets max.message.bytes and message.timestamp.* as in Kafka. Run it once MirrorMaker has",
      "copied a topic's last event, and before its producers start here."
    },
    seeAlso = {"flotilla migrate prepare"})
final class MigrateFinishCommand extends ClusterAction<MigrateFinishCommand.Output> {
  /** The topics that are ready for their producers. */
  record Output(List<String> topics) {}

  @Parameters(index = "0", paramLabel = "FILE", description = MigrateCommands.FILE)
  Path file = Path.of("");

  @Parameters(index = "1..*", paramLabel = "TOPIC", description = "Default: all in the file.")
  List<String> names = new ArrayList<>();

  @Override
  protected String intent() {
    return "finish the move";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    List<Topic> topics =
        MigrateCommands.plan(file, client).topics().stream()
            .filter(topic -> names.isEmpty() || names.contains(topic.name()))
            .toList();
    List<String> found = topics.stream().map(Topic::name).toList();
    for (String name : names) {
      if (!found.contains(name)) {
        throw cannot(file + " has no topic \"" + name + "\"", "check the name");
      }
    }
    Server server = Server.installed();
    for (Topic topic : topics) {
      client.admin().alterTopic(TopicChange.of(topic.name(), server.settings(heldBack(topic))));
    }
    printer.one(
        new Output(found),
        "finished " + Text.count(found.size(), "topic") + "; start the producers");
    return ExitCode.DONE;
  }

  /** Leaves the other settings alone: a retention that was raised meanwhile must not shrink. */
  private static TopicSettings heldBack(Topic topic) {
    TopicSettings.Builder rest = topic.settings().toBuilder();
    topic.copying().getKafkaSettingsMap().keySet().forEach(rest::removeKafkaSettings);
    topic.copying().getAllFields().keySet().stream()
        .filter(field -> !field.isMapField())
        .forEach(rest::clearField);
    int size =
        topic.settings().hasMessageBytesMax()
            ? topic.settings().getMessageBytesMax()
            : topic.copying().getMessageBytesMax();
    return rest.setMessageBytesMax(size).build();
  }
}
