package io.flotilla.cli.scheduled;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.TopicChange;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicSettings;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla scheduled resume TOPIC...}: resets {@code schedule.paused}. */
@Command(
    footer = {
      "",
      "A restore pauses scheduled events, because it may bring back some that were published or",
      "cancelled later. Cancel those first. Overdue events are then published at once."
    })
@Examples(
    value = {"flotilla scheduled resume notifications", "flotilla scheduled resume --all"},
    seeAlso = {"flotilla scheduled list", "flotilla topic restore"})
final class ScheduledResumeCommand extends ClusterAction<ScheduledResumeCommand.Output> {

  /** The topics whose scheduled events were resumed. */
  record Output(List<String> topics) {}

  @Parameters(paramLabel = "TOPIC", arity = "0..*", description = "The topics.")
  List<String> names = List.of();

  @Option(names = "--all", description = "All open topics whose scheduled events are paused.")
  boolean all;

  @Override
  protected String topic() {
    return names.size() == 1 ? names.get(0) : "";
  }

  @Override
  protected String intent() {
    return "resume scheduled events";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    if (all != names.isEmpty()) {
      throw cannot("it needs either names or --all", "flotilla scheduled resume --all");
    }
    Admin admin = client.admin();
    List<TopicDescription> topics =
        all
            ? admin.listTopics().stream().filter(topic -> topic.restore().isEmpty()).toList()
            : names.stream().distinct().map(admin::describeTopic).toList();
    List<String> paused =
        topics.stream()
            .filter(topic -> Boolean.TRUE.equals(topic.settings().schedulePaused()))
            .map(TopicDescription::name)
            .toList();
    for (String name : paused) {
      admin.alterTopic(
          TopicChange.of(name, TopicSettings.NONE)
              .withReset(Set.of(TopicSettings.Name.SCHEDULE_PAUSED)));
    }
    printer.one(new Output(paused), ScheduledResumeCommand::text);
    return ExitCode.DONE;
  }

  private static List<String> text(Output reply) {
    return reply.topics().isEmpty()
        ? List.of("scheduled events are not paused. Nothing changed.")
        : reply.topics().stream().map(name -> "resumed the scheduled events of " + name).toList();
  }
}
