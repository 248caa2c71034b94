package io.flotilla.cli.group;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.output.Terminal;
import io.flotilla.client.Admin;
import io.flotilla.proto.v1.JobSelection;
import picocli.CommandLine.Option;

/** {@code flotilla group retry GROUP TOPIC EVENT...}. Nothing is lost, so it does not ask. */
@Examples(
    value = {
      "flotilla group retry mailer notifications 2@17",
      "flotilla group retry mailer --all-parked"
    },
    seeAlso = {"flotilla group jobs", "flotilla group skip"})
final class GroupRetryCommand extends FailingAction {

  @Option(
      names = "--all-failing",
      description = "Like --all-parked, and also the events in a backoff or with expired leases.")
  boolean allFailing;

  GroupRetryCommand() {
    super("retry", "retried");
  }

  @Override
  long change(Admin admin, JobSelection selection, Terminal terminal) {
    return admin.workGroups().retry(name, selection);
  }

  @Override
  boolean allFailing() {
    return allFailing;
  }
}
