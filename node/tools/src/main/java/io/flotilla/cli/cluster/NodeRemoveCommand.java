package io.flotilla.cli.cluster;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.Progress;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.NodeDrain;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla node remove NODE...}. */
@Examples(
    value = {
      "flotilla node remove 4 --dry-run",
      "flotilla node remove 4 5",
      "flotilla node remove --above 3"
    },
    notes = {
      "All replicas move to other nodes first. Replicas of a lost node are rebuilt from the other",
      "replicas. Then the removed nodes exit, if they are running. The cluster does not reuse",
      "their ids. A machine may join again as a new node, with an empty folder. Ctrl-C ends the",
      "command, not the drain: run it again to complete the removal."
    },
    seeAlso = {"flotilla node drain", "flotilla node replace", "flotilla node run"})
final class NodeRemoveCommand extends ClusterAction<NodeRemoveCommand.Output> {

  private static final int CALLS_MAX = 12;

  /** The result of removing the nodes. */
  record Output(List<Integer> nodes, int replicas, List<String> obstacles, boolean removed) {}

  @Parameters(paramLabel = "NODE", arity = "0..*", description = "The ids of the nodes.")
  List<Integer> nodes = new ArrayList<>();

  @Option(
      names = "--above",
      paramLabel = "N",
      description =
          "Removes all nodes whose id is above N. If there are none, it does nothing and succeeds.")
  @Nullable Integer above;

  @Option(names = "--dry-run", description = "Shows what would move; then exits with 3.")
  boolean dryRun;

  @Override
  protected String intent() {
    return "remove " + (above != null ? "the nodes above " + above : DrainWait.name(nodes));
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    if (nodes.isEmpty() == (above == null)) {
      throw CliException.usage(
          "cannot remove nodes",
          above == null ? "none is named" : "node ids cannot be combined with --above " + above,
          "flotilla node remove 4, or flotilla node remove --above 3");
    }
    if (above != null && above < 1) {
      throw CliException.usage(
          "cannot remove the nodes above " + above, "none would be left", "name a node that stays");
    }
    return remove(client, printer, nodes, above, dryRun);
  }

  /** Drains the nodes, waits until they hold no replicas, removes them, and prints the result. */
  static ExitCode remove(
      FlotillaClient client,
      Printer printer,
      List<Integer> nodes,
      @Nullable Integer above,
      boolean dryRun)
      throws InterruptedException {
    NodeDrain left =
        above == null
            ? client.admin().drainNodes(nodes, dryRun)
            : client.admin().drainNodesAbove(above, dryRun);
    List<Integer> leaving = above == null ? nodes.stream().distinct().toList() : left.nodes();
    if (!dryRun && !leaving.isEmpty()) {
      left = DrainWait.await(client, leaving, printer.terminal());
      for (int node : leaving) {
        removeEmpty(client, node, printer.terminal());
      }
    }
    printer.one(
        new Output(leaving, left.replicas(), left.obstacles(), !dryRun), NodeRemoveCommand::text);
    return dryRun && !leaving.isEmpty() ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }

  /**
   * Removes a drained node, with retries. Moving its metadata vote can take longer than one call,
   * because other nodes must catch up first.
   */
  private static void removeEmpty(FlotillaClient client, int node, Terminal terminal)
      throws InterruptedException {
    try (Progress progress = new Progress(terminal)) {
      for (int calls = 1; ; calls++) {
        try {
          client.admin().removeNode(node);
          return;
        } catch (FlotillaClientException e) {
          if (calls == CALLS_MAX || (e.kind() != Kind.RETRY && e.kind() != Kind.OUTCOME_UNKNOWN)) {
            throw e;
          }
          progress.showAndPause(
              "node " + node + " holds nothing", "it still votes on the metadata");
        }
      }
    }
  }

  private static List<String> text(Output reply) {
    if (reply.nodes().isEmpty()) {
      return List.of("there are no such nodes");
    }
    String nodes = DrainWait.name(reply.nodes());
    if (reply.removed()) {
      return List.of(
          nodes + (reply.nodes().size() == 1 ? " is" : " are") + " removed from the cluster");
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        nodes
            + " would be removed; first "
            + Text.count(reply.replicas(), "replica")
            + " would move. Nothing changed.");
    reply.obstacles().forEach(obstacle -> lines.add("not now: " + obstacle));
    return lines;
  }
}
