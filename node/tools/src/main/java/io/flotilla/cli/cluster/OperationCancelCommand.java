package io.flotilla.cli.cluster;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.ClusterOperation;
import io.flotilla.client.FlotillaClient;
import picocli.CommandLine.Parameters;

/** {@code flotilla operation cancel ID}. */
@Examples(
    value = {"flotilla operation cancel drain-4", "flotilla operation cancel balance"},
    notes = {
      "After a drain is cancelled, the node accepts replicas again. Cancelling balance pauses the",
      "balancer for partitions.balance-after, or until flotilla cluster balance runs. If that",
      "command is running, stop it first. To end an operation such as replace-2, start node 2. To",
      "end one such as replicas-orders, restore the topic's replication factor:",
      "flotilla topic alter orders --replicas 3",
      "",
      "Cancelling a restore deletes its unfinished topics. To end a standby, promote it."
    },
    seeAlso = {"flotilla operation list", "flotilla cluster balance"})
final class OperationCancelCommand extends ClusterAction<OperationCancelCommand.Output> {

  /** The operation that was cancelled. */
  record Output(String id) {}

  @Parameters(paramLabel = "ID", description = "The operation's id, from flotilla operation list.")
  String id = "";

  @Override
  protected String intent() {
    return "cancel " + id;
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    client.admin().cancelOperation(id);
    String then =
        id.equals("balance")
            ? "it pauses for partitions.balance-after, or until flotilla cluster balance"
            : id.startsWith(ClusterOperation.RESTORE_PREFIX)
                ? "its unfinished topics are deleted"
                : "the node accepts replicas again";
    printer.one(new Output(id), id + " is cancelled: " + then);
    return ExitCode.DONE;
  }
}
