package io.flotilla.cli.cluster;

import io.flotilla.cli.command.CommandTable;
import java.util.List;

/** {@code flotilla operation}: the parent of its subcommands. */
public final class OperationCommand {

  private OperationCommand() {}

  public static CommandTable table() {
    return new CommandTable(
            List.of("flotilla operation list", "flotilla operation watch"),
            List.of("flotilla node drain", "flotilla cluster balance"))
        .with(
            "list",
            "Shows why replicas move, how much is left, and what waits.",
            () -> new OperationListCommand())
        .with(
            "watch",
            "Shows the progress of one operation, or of all, until the end.",
            () -> new OperationWatchCommand())
        .with(
            "cancel",
            "Ends a drain, or takes back the moves that balance the nodes.",
            () -> new OperationCancelCommand());
  }
}
