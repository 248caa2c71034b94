package io.flotilla.cli.cluster;

import io.flotilla.cli.command.CommandTable;
import io.flotilla.cli.local.NodeRunCommand;
import java.util.List;

/** {@code flotilla node}: the parent of its subcommands. Options alone are those of {@code run}. */
public final class NodeCommand {

  private NodeCommand() {}

  public static CommandTable table() {
    return new CommandTable(
            List.of(
                "flotilla node --join 10.0.0.1:9095 --data /var/lib/flotilla",
                "flotilla node drain 4",
                "flotilla node remove 4"),
            List.of("flotilla up", "flotilla cluster describe"))
        .with(
            "run",
            "Runs one node in this process, until SIGTERM or Ctrl-C.",
            () -> new NodeRunCommand())
        .with(
            "token",
            "Makes a token with which one new node joins a secured cluster.",
            () -> new NodeTokenCommand())
        .with(
            "drain",
            "Moves all replicas on some nodes to other nodes, so that they can be taken away.",
            () -> new NodeDrainCommand())
        .with(
            "remove",
            "Moves all replicas away from nodes, also from lost ones, and removes them.",
            () -> new NodeRemoveCommand())
        .with(
            "replace",
            "Rebuilds the replicas of a lost node on other nodes now, and removes it.",
            () -> new NodeReplaceCommand())
        .unsaid("run");
  }
}
