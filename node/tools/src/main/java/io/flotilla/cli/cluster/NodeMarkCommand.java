package io.flotilla.cli.cluster;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NodeDescription.Mark;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Parameters;

/** {@code flotilla node mark NODE MARK}. */
@Examples(
    value = {"flotilla node mark 3 degraded", "flotilla node mark 3 auto"},
    notes = {
      "A node whose disk or network is much slower than the others' is degraded: it hands its",
      "leaderships to other nodes, and keeps its replicas. A mark overrides its own verdict,",
      "and outlasts restarts. It has no effect with fewer than three nodes."
    },
    seeAlso = {"flotilla doctor", "flotilla node drain"})
final class NodeMarkCommand extends ClusterAction<NodeMarkCommand.Output> {

  /** The stored mark. */
  record Output(int node, String mark) {}

  @Parameters(index = "0", paramLabel = "NODE", description = "The id of the node.")
  int node;

  @Parameters(
      index = "1",
      paramLabel = "MARK",
      description = "degraded, healthy, or auto to let the node judge itself again.")
  Mark mark = Mark.AUTO;

  @Override
  protected String intent() {
    return "mark node " + node;
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    client.admin().markNode(node, mark);
    String word = mark.name().toLowerCase(Locale.ROOT);
    String state = mark == Mark.AUTO ? " judges itself" : " counts as " + word;
    printer.one(new Output(node, word), reply -> List.of("node " + node + state));
    return ExitCode.DONE;
  }
}
