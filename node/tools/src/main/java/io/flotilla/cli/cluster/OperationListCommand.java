package io.flotilla.cli.cluster;

import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_FAILED;
import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_FOLLOWING;

import io.flotilla.cli.backup.Restores;
import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.ClusterOperation;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.RestoreState;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code flotilla operation list}. */
@Examples(
    value = {"flotilla operation list", "flotilla operation list -o json"},
    notes = {
      "drain-4          Node 4 is being drained, until it holds no replicas.",
      "replace-2        Node 2 does not answer. Once it is lost, its replicas are rebuilt.",
      "catch-up-3       Node 3 copies the events that it has missed.",
      "replicas-orders  The topic orders gets more replicas, or fewer.",
      "balance          Replicas move to balance load, disks or racks, a few at a time.",
      "restore-7        Topics are restored from a backup, or this cluster is a standby.",
      "",
      "Operations that have ended are not kept. A drain is listed until its node is removed."
    },
    seeAlso = {"flotilla operation watch", "flotilla cluster balance"})
final class OperationListCommand extends ClusterAction<List<OperationListCommand.Row>> {

  static final String NONE =
      "there are no operations: no replica needs to move, and no restore runs";

  /** An operation: all replica moves that have the same cause, a catch-up, or a restore. */
  record Row(
      String id,
      String goal,
      int raftGroups,
      long replicaBytes,
      long timeLeftMs,
      String state,
      String obstacle) {

    static Row of(ClusterOperation operation, @Nullable RestoreState restore) {
      String moving = operation.isDone() ? "done" : operation.waiting() ? "waiting" : "running";
      return new Row(
          operation.id(),
          operation.goal(),
          operation.raftGroups(),
          operation.replicaBytes(),
          operation.timeLeft().toMillis(),
          restore == RESTORE_STATE_FAILED
              ? "failed"
              : restore == RESTORE_STATE_FOLLOWING ? "following" : moving,
          operation.obstacle());
    }

    String left() {
      return state.equals("following")
          ? Text.NONE
          : Text.count(
              raftGroups, id.startsWith(ClusterOperation.RESTORE_PREFIX) ? "topic" : "Raft group");
    }
  }

  @Override
  protected String intent() {
    return "list operations";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    List<ClusterOperation> operations = client.admin().listOperations();
    Map<String, RestoreState> restores = Restores.states(client.admin(), operations);
    List<Row> rows = operations.stream().map(one -> Row.of(one, restores.get(one.id()))).toList();
    printer.list(rows, all -> text(all, printer.wide()));
    return ExitCode.DONE;
  }

  /** Prints reasons below the table, because the table would truncate them. */
  private static List<String> text(List<Row> rows, boolean wide) {
    if (rows.isEmpty()) {
      return List.of(NONE);
    }
    List<String> lines =
        new ArrayList<>(
            new Table<Row>()
                .text("ID", Row::id)
                .text("GOAL", Row::goal)
                .number("LEFT", Row::left)
                .number("SIZE", row -> Text.bytes(row.replicaBytes()))
                .number(
                    "TIME",
                    row ->
                        row.timeLeftMs() == 0
                            ? null
                            : DisplayFormat.span(Duration.ofMillis(row.timeLeftMs())))
                .text("STATE", Row::state)
                .render(rows, wide));
    rows.stream()
        .filter(row -> !row.obstacle().isEmpty())
        .forEach(
            row ->
                lines.add(
                    Text.printable(
                        row.id()
                            + (row.state().equals("failed") ? " has failed: " : " waits: ")
                            + row.obstacle())));
    return lines;
  }
}
