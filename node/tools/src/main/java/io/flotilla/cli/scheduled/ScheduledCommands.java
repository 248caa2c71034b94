package io.flotilla.cli.scheduled;

import io.flotilla.cli.command.CommandTable;
import java.util.List;

/** {@code flotilla scheduled}: the parent of its subcommands. */
public final class ScheduledCommands {

  private ScheduledCommands() {}

  public static CommandTable table() {
    return new CommandTable(
            List.of(
                "flotilla publish notifications --key cart-7 --value Hello --in 24h",
                "flotilla scheduled list notifications"),
            List.of("flotilla publish"))
        .with("list", "Lists the events that wait, by due time.", () -> new ScheduledListCommand())
        .with(
            "cancel",
            "Cancels a scheduled event, unless it is published.",
            () -> new ScheduledCancelCommand());
  }
}
