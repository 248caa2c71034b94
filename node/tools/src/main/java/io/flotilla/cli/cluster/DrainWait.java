package io.flotilla.cli.cluster;

import io.flotilla.cli.command.Progress;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NodeDrain;
import java.util.List;

/** Waits until drained nodes hold no replica, and shows progress. Stateless. */
final class DrainWait {

  private DrainWait() {}

  static NodeDrain await(FlotillaClient client, List<Integer> nodes, Terminal terminal)
      throws InterruptedException {
    NodeDrain left = client.admin().drainNodes(nodes, true);
    String who = name(nodes);
    try (Progress progress = new Progress(terminal)) {
      while (!left.isDone()) {
        progress.showAndPause(
            who + ": " + held(left) + " left", left.obstacles().stream().findFirst().orElse(""));
        left = client.admin().drainNodes(nodes, true); // It may have been cancelled.
        if (!left.draining()) {
          throw CliException.local(
              "cannot continue: " + who + " would accept replicas again",
              "the drain was cancelled",
              "run the command again if the drain is still wanted");
        }
      }
    }
    return left;
  }

  static String held(NodeDrain left) {
    return Text.count(left.replicas(), "replica")
        + " in "
        + Text.count(left.raftGroups(), "Raft group");
  }

  /** {@code node 4}, {@code nodes 4, 5}. */
  static String name(List<Integer> nodes) {
    return (nodes.size() == 1 ? "node " : "nodes ") + Text.join(", ", nodes);
  }
}
