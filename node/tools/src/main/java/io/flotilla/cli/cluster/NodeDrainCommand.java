package io.flotilla.cli.cluster;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NodeDrain;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla node drain NODE}. */
@Examples(
    value = {
      "flotilla node drain 4 --dry-run",
      "flotilla node drain 4",
      "flotilla node drain 4 --cancel"
    },
    notes = {
      "Clients keep publishing and reading during a drain. Each replica is copied to its new node",
      "before the old copy is removed. Ctrl-C ends the command, not the drain. Run it again to",
      "see the progress. The node gets no new replicas until --cancel, even if it restarts."
    },
    seeAlso = {"flotilla cluster describe", "flotilla cluster health"})
final class NodeDrainCommand extends ClusterAction<NodeDrainCommand.Output> {

  /** The drain status of the nodes. */
  record Output(
      List<Integer> nodes,
      int raftGroups,
      int replicas,
      List<String> obstacles,
      boolean draining) {}

  @Parameters(paramLabel = "NODE", arity = "1..*", description = "The ids of the nodes.")
  List<Integer> nodes = List.of();

  @Option(
      names = "--dry-run",
      description = "Shows what would move, and what could not; then exits with 3.")
  boolean dryRun;

  @Option(
      names = "--cancel",
      description = "Cancels the drain. Some replicas move back to the nodes automatically.")
  boolean cancel;

  @Override
  protected String intent() {
    return (cancel ? "cancel the drain of " : "drain ") + DrainWait.name(nodes);
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    if (cancel && dryRun) {
      throw cannot("--cancel cannot be combined with --dry-run", "leave one out");
    }
    NodeDrain left =
        cancel ? client.admin().cancelDrain(nodes) : client.admin().drainNodes(nodes, dryRun);
    if (!cancel && !dryRun) {
      left = DrainWait.await(client, nodes, printer.terminal());
    }
    NodeDrain held = left;
    printer.one(
        new Output(nodes, left.raftGroups(), left.replicas(), left.obstacles(), left.draining()),
        reply -> text(held));
    return dryRun && !left.isDone() ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }

  private List<String> text(NodeDrain left) {
    String who = DrainWait.name(nodes);
    boolean one = nodes.size() == 1;
    if (cancel) {
      return List.of(
          who
              + (one ? " accepts replicas again; it holds " : " accept replicas again; they hold ")
              + DrainWait.held(left));
    }
    if (left.isDone()) {
      return List.of(
          who + (one ? " holds" : " hold") + " nothing" + (dryRun ? "" : ", and can be removed"));
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        DrainWait.held(left) + " would move from " + who + " to other nodes. Nothing changed.");
    left.obstacles().forEach(obstacle -> lines.add("not now: " + obstacle));
    return lines;
  }
}
