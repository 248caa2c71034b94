package io.flotilla.cli.local;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** {@code flotilla node reset}. */
@Examples(
    value = {
      "flotilla node reset --data /var/lib/flotilla",
      "flotilla node reset --data /var/lib/flotilla -o json"
    },
    notes = {
      "Nothing changes until the node restarts. It then moves its data to DIR/set-aside, and",
      "starts as with a new disk. Only partitions with three replicas or more are rebuilt.",
      "Reset one node at a time. To cancel, delete DIR/reset before the restart."
    },
    seeAlso = {"flotilla node export", "flotilla doctor"})
public final class NodeResetCommand extends Action<NodeResetCommand.Reset> {
  /** A reset that the node's next start carries out. */
  record Reset(String setAside) {}

  @Option(
      names = "--data",
      paramLabel = "DIR",
      required = true,
      description = "The node's data folder.")
  Path data = Path.of("");

  @Override
  protected ExitCode run(Printer printer) throws Exception {
    String aside = Server.call("reset the node", server -> server.reset(data)).toString();
    printer.one(
        new Reset(aside),
        "now restart the node: it moves its data to " + aside,
        "the other nodes rebuild its partitions that have three replicas or more",
        "to cancel, delete " + data.resolve("reset"));
    return ExitCode.DONE;
  }
}
