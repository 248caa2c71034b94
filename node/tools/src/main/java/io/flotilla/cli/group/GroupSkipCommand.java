package io.flotilla.cli.group;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.TypedName;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Admin;
import io.flotilla.client.GroupPartitionDescription;
import io.flotilla.proto.v1.JobFilter;
import io.flotilla.proto.v1.JobSelection;
import io.flotilla.proto.v1.WorkCounts;
import java.io.IOException;
import java.util.Objects;
import picocli.CommandLine.Option;

/**
 * {@code flotilla group skip GROUP TOPIC EVENT...}. Asks for the group's name to be typed, or
 * requires {@code --yes}.
 */
@Examples(
    value = {
      "flotilla group skip mailer notifications 2@17 --yes",
      "flotilla group skip mailer notifications --all-parked --yes"
    },
    seeAlso = {"flotilla group jobs", "flotilla group retry"})
final class GroupSkipCommand extends FailingAction {

  @Option(
      names = {"-y", "--yes"},
      description = "Does not ask for confirmation. Required without a terminal.")
  boolean yes;

  GroupSkipCommand() {
    super("skip", "skipped");
  }

  @Override
  long change(Admin admin, JobSelection selection, Terminal terminal) throws IOException {
    if (!yes) {
      TypedName sure = TypedName.of("work group", name, "skip events of", "skipped");
      sure.requireTerminal(terminal);
      var unused =
          admin
              .workGroups()
              .listJobs(name, topic, JobFilter.JOB_FILTER_FAILING, 1); // Fails as the skip would.
      terminal.note(
          "Work group %s will never process %s. The topic keeps its events."
              .formatted(
                  name,
                  allParked
                      ? parked(admin)
                      : Text.count(selection.getEventsCount(), "event") + " of " + topic));
      sure.ask(terminal, () -> topic.isEmpty() ? 0 : admin.describeTopic(topic).topicId());
    }
    return admin.workGroups().skip(name, selection);
  }

  private String parked(Admin admin) {
    long count =
        admin.describeGroup(name).partitions().stream()
            .filter(one -> topic.isEmpty() || one.partition().topic().equals(topic))
            .map(GroupPartitionDescription::work)
            .filter(Objects::nonNull)
            .mapToLong(WorkCounts::getParkedEvents)
            .sum();
    return "the events that are parked when you answer (now " + Text.count(count) + ")";
  }
}
