package io.flotilla.cli.topic;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.LeaderMove;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla topic move-leader NAME}. */
@Examples(
    value = {
      "flotilla topic move-leader orders --partition 0 --to 1",
      "flotilla topic move-leader orders --partition 0 --to 1 --dry-run"
    },
    seeAlso = {"flotilla topic describe", "flotilla cluster describe"})
final class TopicMoveLeaderCommand extends ClusterAction<TopicMoveLeaderCommand.Output> {

  /** The leader after the move, or after the planned move. */
  record Output(
      String name,
      int partition,
      int node,
      boolean leads,
      List<Integer> partitions,
      int otherPartitions,
      boolean moved) {}

  @Parameters(paramLabel = "NAME", description = "The topic.")
  String name = "";

  @Option(
      names = "--partition",
      paramLabel = "P",
      required = true,
      description = "The partition. Other partitions in the same Raft group get the same leader.")
  int partition;

  @Option(
      names = "--to",
      paramLabel = "NODE",
      required = true,
      description =
          "Node id of the new leader. The node must hold a replica, and becomes the preferred"
              + " leader.")
  int node;

  @Option(
      names = "--dry-run",
      description = "Validates the move without making it; then exits with 3.")
  boolean dryRun;

  @Override
  protected String topic() {
    return name;
  }

  @Override
  protected String intent() {
    return "move the leader of partition " + partition + " of topic \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    LeaderMove move = client.admin().moveLeader(name, partition, node, dryRun);
    printer.one(
        new Output(
            name,
            partition,
            node,
            move.leads(),
            move.partitions(),
            move.otherPartitions(),
            !dryRun),
        TopicMoveLeaderCommand::text);
    return dryRun ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }

  private static List<String> text(Output reply) {
    String which =
        (reply.partitions().size() > 1 ? "partitions " : "partition ")
            + Text.join(", ", reply.partitions())
            + " of "
            + reply.name()
            + (reply.otherPartitions() == 0
                ? ""
                : " and " + Text.count(reply.otherPartitions(), "partition") + " of other topics");
    if (!reply.moved()) {
      return List.of(
          "node "
              + reply.node()
              + (reply.leads() ? " leads " : " would lead ")
              + which
              + ". Nothing changed.");
    }
    return List.of(
        reply.leads()
            ? "node " + reply.node() + " leads " + which
            : "node "
                + reply.node()
                + " is preferred for "
                + which
                + ", and leads once it has caught up and is not degraded."
                + " See: flotilla topic describe "
                + reply.name());
  }
}
