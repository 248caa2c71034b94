package io.flotilla.cli.demo;

import io.flotilla.cli.command.CommandTable;
import java.util.List;

/** The table of the demos. Stateless. */
public final class DemoCommands {

  private DemoCommands() {}

  /** Without a name, the demo is {@code failover}. */
  public static CommandTable table() {
    return new CommandTable(List.of("flotilla demo", "flotilla demo work"), List.of("flotilla up"))
        .with(
            "failover",
            "The default. Publishes, and kills a leader: no event is lost or duplicated.",
            () -> new DemoFailoverCommand())
        .with(
            "work",
            "Runs workers with a bad event, and kills one and a leader: each key keeps its order.",
            () -> new DemoWorkCommand())
        .defaultCommand("failover");
  }
}
