package io.flotilla.cli.topic;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.TypedName;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.TopicChange;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicSettings.Name;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla topic alter NAME}: shows the changes and applies them. */
@Examples(
    value = {
      "flotilla topic alter orders --set retention.time=7d --reset retention.bytes",
      "flotilla topic alter orders --replicas 1 --dry-run",
      "flotilla topic alter orders --partitions 12 --yes"
    },
    seeAlso = {"flotilla topic describe", "flotilla topic trim"})
final class TopicAlterCommand extends ClusterAction<TopicAlterCommand.Output> {

  /** The changes that were made, or would be. */
  record Output(String name, long topicId, List<Change> changes, boolean altered) {}

  /** One setting that differs, or the number of partitions or replicas. */
  record Change(
      String name, String before, String sourceBefore, String after, String sourceAfter) {}

  @Parameters(paramLabel = "NAME", description = "The topic.")
  String name = "";

  @Option(names = "--set", paramLabel = "K=V", description = SettingText.FORMS)
  Map<String, String> set = new LinkedHashMap<>();

  @Option(
      names = "--reset",
      paramLabel = "K",
      description = "Resets a setting to the cluster's default. Repeatable.")
  List<String> reset = new ArrayList<>();

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description =
          "Adds partitions until there are N. Most keys then belong to another partition: readers"
              + " may see a key's newer events before older ones.")
  int partitions;

  @Option(
      names = "--allow-reorder",
      description =
          "Adds partitions although an ordered work group has the topic. Its workers may then"
              + " process events of one key at the same time, and out of order.")
  boolean allowReorder;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description =
          "Sets the replication factor. Replicas are added or removed after the command returns.")
  int replicas;

  @Option(
      names = {"-y", "--yes"},
      description = "Adds partitions without asking for confirmation.")
  boolean yes;

  @Option(names = "--dry-run", description = "Shows what would change; then exits with 3.")
  boolean dryRun;

  @Mixin BackupFirst backup = new BackupFirst();

  @Override
  protected Duration defaultTimeout() {
    return BackupFirst.TIMEOUT;
  }

  @Override
  protected String topic() {
    return name;
  }

  @Override
  protected String intent() {
    return "alter topic \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    if (set.isEmpty() && reset.isEmpty() && partitions == 0 && replicas == 0) {
      throw cannot(
          "no change was given", "flotilla topic alter " + name + " --set retention.time=7d");
    }
    TopicChange change =
        TopicChange.of(name, SettingText.settings(set))
            .withReset(SettingText.names(reset))
            .withPartitions(partitions)
            .withReplicationFactor(replicas)
            .withValidateOnly(dryRun)
            .withSkipBackup(backup.skip)
            .withAllowReorder(allowReorder);
    TopicDescription before = client.admin().describeTopic(name);
    if (partitions > before.partitionCount() && !yes && !dryRun) {
      client.admin().alterTopic(change.withValidateOnly(true));
      confirm(client, before.partitionCount(), printer.terminal());
    }
    TopicDescription after = client.admin().alterTopic(change);
    List<Change> changes = changes(before, after);
    printer.one(new Output(name, before.topicId(), changes, !dryRun), TopicAlterCommand::text);
    return dryRun && !changes.isEmpty() ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }

  private void confirm(FlotillaClient client, int now, Terminal terminal) throws IOException {
    TypedName sure = TypedName.of("topic", name, "add partitions to", "altered");
    sure.requireTerminal(terminal);
    terminal.note(
        "Topic "
            + name
            + " gets "
            + Text.count(partitions - now, "partition")
            + ", permanently. Most keys then belong to a different partition, so readers may"
            + " see a key's newer events before older ones.");
    sure.ask(terminal, () -> client.admin().describeTopic(name).topicId());
  }

  private static List<Change> changes(TopicDescription before, TopicDescription after) {
    List<Change> changes = new ArrayList<>();
    number("partitions", before.partitionCount(), after.partitionCount(), changes);
    number("replicas", before.replicationFactor(), after.replicationFactor(), changes);
    for (Name setting : Name.values()) {
      Change change =
          new Change(
              SettingText.name(setting),
              SettingText.value(before.settings(), setting),
              SettingText.source(before.ownSettings(), setting),
              SettingText.value(after.settings(), setting),
              SettingText.source(after.ownSettings(), setting));
      if (!change.before().equals(change.after())
          || !change.sourceBefore().equals(change.sourceAfter())) {
        changes.add(change);
      }
    }
    return changes;
  }

  private static void number(String name, int before, int after, List<Change> changes) {
    if (before != after) {
      changes.add(
          new Change(name, String.valueOf(before), "topic", String.valueOf(after), "topic"));
    }
  }

  private static List<String> text(Output reply) {
    if (reply.changes().isEmpty()) {
      return List.of("topic " + reply.name() + " already has these values. Nothing changed.");
    }
    List<String> lines = new ArrayList<>();
    for (Change change : reply.changes()) {
      lines.add(
          change.name()
              + ": "
              + change.before()
              + " ("
              + change.sourceBefore()
              + ") -> "
              + change.after()
              + " ("
              + change.sourceAfter()
              + ")");
    }
    lines.add(
        reply.altered()
            ? "altered topic " + reply.name() + ". Next: flotilla topic describe " + reply.name()
            : "would alter topic " + reply.name() + ". Nothing changed.");
    return lines;
  }
}
