package io.flotilla.cli.cluster;

import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_FOLLOWING;

import io.flotilla.cli.backup.RestoreText;
import io.flotilla.cli.backup.Restores;
import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.Progress;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.Admin;
import io.flotilla.client.ClusterOperation;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.RestoreState;
import io.flotilla.text.DisplayFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;

/** {@code flotilla operation watch [ID]}. */
@Examples(
    value = {"flotilla operation watch", "flotilla operation watch drain-4"},
    notes = {
      "Ctrl-C ends the command, not the operation. A standby counts as done once it follows.",
      "If a restore is watched by its id and fails, the exit code is 1."
    },
    seeAlso = {"flotilla operation list", "flotilla operation cancel"})
final class OperationWatchCommand extends ClusterAction<OperationWatchCommand.Output> {

  /** The operations that have ended. */
  record Output(List<String> ended) {}

  @Parameters(
      paramLabel = "ID",
      arity = "0..1",
      description = "The operation's id, from flotilla operation list. Default: all.")
  @Nullable String id;

  @Override
  protected String intent() {
    return "watch " + (id == null ? "operations" : id);
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    if (id != null && id.startsWith(ClusterOperation.RESTORE_PREFIX)) {
      var result = new RestoreText(Restores.await(client.admin(), id, printer.terminal()), utc());
      ExitCode code = result.exitCode();
      printer.one(
          new Output(code == ExitCode.DONE ? List.of(id) : List.of()), any -> result.lines());
      return code;
    }
    List<ClusterOperation> all = operations(client.admin());
    Set<String> seen = new LinkedHashSet<>(ids(watched(all)));
    if (id != null && seen.isEmpty()) {
      throw CliException.notFound(
          "cannot " + intent() + ": there is no such operation",
          "there are " + (all.isEmpty() ? "none" : String.join(", ", ids(all))),
          "it may have ended; see what runs: flotilla operation list");
    }
    List<ClusterOperation> left = left(all);
    try (Progress progress = new Progress(printer.terminal())) {
      while (!left.isEmpty()) {
        seen.addAll(ids(left));
        ClusterOperation first = left.get(0);
        progress.showAndPause(
            "%s: %s%s"
                .formatted(
                    first.id(),
                    DisplayFormat.left(
                        first.raftGroups(),
                        first.isRestore() ? "topic" : "Raft group",
                        first.replicaBytes(),
                        first.timeLeft()),
                    left.size() > 1 ? " (and " + (left.size() - 1) + " more)" : ""),
            first.obstacle());
        left = left(operations(client.admin()));
      }
    }
    printer.one(new Output(List.copyOf(seen)), OperationWatchCommand::text);
    return ExitCode.DONE;
  }

  private List<ClusterOperation> watched(List<ClusterOperation> all) {
    return all.stream().filter(each -> id == null || each.id().equals(id)).toList();
  }

  private List<ClusterOperation> left(List<ClusterOperation> all) {
    return watched(all).stream().filter(each -> !each.isDone()).toList();
  }

  /** Leaves out a standby that follows, because it never ends by itself. */
  private static List<ClusterOperation> operations(Admin admin) {
    List<ClusterOperation> all = admin.listOperations();
    Map<String, RestoreState> restores = Restores.states(admin, all);
    return all.stream().filter(one -> restores.get(one.id()) != RESTORE_STATE_FOLLOWING).toList();
  }

  private static List<String> ids(List<ClusterOperation> operations) {
    return operations.stream().map(ClusterOperation::id).toList();
  }

  private static List<String> text(Output reply) {
    return reply.ended().isEmpty()
        ? List.of(OperationListCommand.NONE)
        : reply.ended().stream().map(ended -> ended + " has ended").toList();
  }
}
