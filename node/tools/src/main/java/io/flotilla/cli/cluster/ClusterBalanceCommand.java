package io.flotilla.cli.cluster;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.Progress;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ReplicaMove;
import java.util.List;
import picocli.CommandLine.Option;

/** {@code flotilla cluster balance}. */
@Examples(
    value = {"flotilla cluster balance --dry-run", "flotilla cluster balance"},
    notes = {
      "Replicas move automatically until nodes are about equally loaded: by partitions, bytes",
      "stored and bytes written. They move only between nodes that have been up for",
      "partitions.balance-after. This command starts moves immediately, even if automatic",
      "balancing is off. Ctrl-C ends the command; moves that have started continue."
    },
    seeAlso = {"flotilla cluster describe", "flotilla node drain"})
final class ClusterBalanceCommand extends ClusterAction<ClusterBalanceCommand.Output> {

  /** Replicas that are moving to other nodes, or need to move. */
  record Output(List<Move> moves) {}

  /** The replicas of one Raft group. */
  record Move(
      String what,
      List<Integer> from,
      List<Integer> to,
      long replicaBytes,
      String state,
      String obstacle) {

    static Move of(ReplicaMove move) {
      return new Move(
          move.description(),
          move.from(),
          move.to(),
          move.replicaBytes(),
          !move.obstacle().isEmpty() ? "waiting" : move.started() ? "moving" : "planned",
          move.obstacle());
    }

    private String left() {
      return Text.join(", ", from.stream().filter(node -> !to.contains(node)).toList());
    }

    private String joined() {
      return Text.join(", ", to.stream().filter(node -> !from.contains(node)).toList());
    }
  }

  @Option(
      names = "--dry-run",
      description =
          "Shows running and planned replica moves; exits with 3 if any replica can move.")
  boolean dryRun;

  @Override
  protected String intent() {
    return "balance the cluster";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    List<ReplicaMove> moves = client.admin().balanceReplicas(dryRun);
    try (Progress progress = new Progress(printer.terminal())) {
      while (!dryRun && anyCanMove(moves)) {
        progress.showAndPause(progressText(moves), "");
        moves = client.admin().balanceReplicas(false);
      }
    }
    printer.one(new Output(moves.stream().map(Move::of).toList()), ClusterBalanceCommand::text);
    return dryRun && anyCanMove(moves) ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }

  private static boolean anyCanMove(List<ReplicaMove> moves) {
    return moves.stream().anyMatch(move -> move.obstacle().isEmpty());
  }

  private static String progressText(List<ReplicaMove> moves) {
    long going = moves.stream().filter(move -> move.obstacle().isEmpty()).count();
    return "replicas of "
        + Text.count(going, "Raft group")
        + " move: "
        + moves.get(0).description()
        + (going > 1 ? ", ..." : "");
  }

  private static List<String> text(Output reply) {
    return reply.moves().isEmpty()
        ? List.of("nothing to move: the nodes are about equally loaded")
        : new Table<Move>()
            .text("WHAT", Move::what)
            .text("FROM NODE", Move::left)
            .text("TO NODE", Move::joined)
            .number("SIZE", move -> Text.bytes(move.replicaBytes()))
            .text("STATE", Move::state)
            .text("WHY", Move::obstacle)
            .render(reply.moves(), false);
  }
}
