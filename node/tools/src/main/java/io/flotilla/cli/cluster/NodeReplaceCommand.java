package io.flotilla.cli.cluster;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NodeDescription;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code flotilla node replace NODE}: like {@code node remove}, but only for a node that does not
 * respond.
 */
@Examples(
    value = {"flotilla node replace 2 --dry-run", "flotilla node replace 2"},
    notes = {
      "The rebuild starts without waiting for partitions.replace-after. If too few nodes would be",
      "left, first add one with flotilla node --join. Run this command without waiting for the",
      "new node to become ready. The lost node cannot rejoin with its data. Ctrl-C ends the",
      "command, not the rebuild: run it again to complete the removal. Partitions that lost most",
      "of their replicas need flotilla cluster recover first."
    },
    seeAlso = {"flotilla node remove", "flotilla operation list"})
final class NodeReplaceCommand extends ClusterAction<NodeRemoveCommand.Output> {

  @Parameters(paramLabel = "NODE", description = "The id of the lost node.")
  int node;

  @Option(names = "--dry-run", description = "Shows what would be rebuilt; then exits with 3.")
  boolean dryRun;

  @Override
  protected String intent() {
    return "replace node " + node;
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    if (client.admin().describeCluster(true).nodes().stream()
        .anyMatch(each -> each.nodeId() == node && each.state() == NodeDescription.State.UP)) {
      throw CliException.usage(
          "cannot " + intent() + ": it answers",
          "only a lost node can be replaced",
          "check the id; to remove a running node: flotilla node remove " + node);
    }
    return NodeRemoveCommand.remove(client, printer, List.of(node), null, dryRun);
  }
}
