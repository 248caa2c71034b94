package io.flotilla.cli.topic;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.TopicChange;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicSettings;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla topic resume-retention NAME...}: resets {@code retention.paused}. */
@Command(
    footer = {
      "",
      "A restore pauses retention and compaction, so that old events stay until you have seen",
      "them. After this command, events beyond a topic's retention are deleted within a minute."
    })
@Examples(
    value = {"flotilla topic resume-retention orders", "flotilla topic resume-retention --all"},
    seeAlso = {"flotilla topic restore", "flotilla topic alter"})
final class TopicResumeRetentionCommand extends ClusterAction<TopicResumeRetentionCommand.Output> {

  /** The topics whose retention was resumed, or would be. */
  record Output(List<String> topics, boolean resumed) {}

  @Parameters(paramLabel = "NAME", arity = "0..*", description = "The topics.")
  List<String> names = List.of();

  @Option(names = "--all", description = "All open topics whose retention is paused.")
  boolean all;

  @Option(names = "--dry-run", description = "Shows the topics; then exits with 3.")
  boolean dryRun;

  @Mixin BackupFirst backup = new BackupFirst();

  @Override
  protected Duration defaultTimeout() {
    return BackupFirst.TIMEOUT;
  }

  @Override
  protected String topic() {
    return names.size() == 1 ? names.get(0) : "";
  }

  @Override
  protected String intent() {
    return "resume retention";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    if (all != names.isEmpty()) {
      throw cannot("it needs either names or --all", "flotilla topic resume-retention --all");
    }
    Admin admin = client.admin();
    List<TopicDescription> topics =
        all
            ? admin.listTopics().stream().filter(topic -> topic.restore().isEmpty()).toList()
            : names.stream().distinct().map(admin::describeTopic).toList();
    List<String> paused =
        topics.stream()
            .filter(topic -> Boolean.TRUE.equals(topic.settings().retentionPaused()))
            .map(TopicDescription::name)
            .toList();
    try {
      for (String name : paused) {
        printer.terminal().progress("topic " + name);
        admin.alterTopic(
            TopicChange.of(name, TopicSettings.NONE)
                .withReset(Set.of(TopicSettings.Name.RETENTION_PAUSED))
                .withValidateOnly(dryRun)
                .withSkipBackup(backup.skip));
      }
    } finally {
      printer.terminal().progress("");
    }
    printer.one(new Output(paused, !dryRun), TopicResumeRetentionCommand::text);
    return dryRun && !paused.isEmpty() ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }

  private static List<String> text(Output reply) {
    if (reply.topics().isEmpty()) {
      return List.of("retention is not paused. Nothing changed.");
    }
    String verb = reply.resumed() ? "resumed" : "would resume";
    return reply.topics().stream().map(name -> verb + " the retention of topic " + name).toList();
  }
}
