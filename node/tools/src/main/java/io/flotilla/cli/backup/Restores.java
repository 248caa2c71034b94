package io.flotilla.cli.backup;

import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_RUNNING;

import io.flotilla.cli.command.Outage;
import io.flotilla.cli.command.Progress;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Admin;
import io.flotilla.client.ClusterOperation;
import io.flotilla.proto.v1.Restore;
import io.flotilla.proto.v1.RestoreState;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/** Looks restores up, and waits for them. Stateless. */
public final class Restores {

  private Restores() {}

  /** The state of each restore, by id. Makes no call unless one of the operations is a restore. */
  public static Map<String, RestoreState> states(Admin admin, List<ClusterOperation> operations) {
    return operations.stream().noneMatch(ClusterOperation::isRestore)
        ? Map.of()
        : admin.backups().listRestores().stream()
            .collect(Collectors.toMap(Restore::getId, Restore::getState));
  }

  /** Shows progress until the restore has ended or failed, or follows as a standby. */
  public static Restore await(Admin admin, String id, Terminal terminal)
      throws InterruptedException {
    AtomicReference<Restore> seen = new AtomicReference<>();
    Outage outage = new Outage(terminal);
    try (Progress progress = new Progress(terminal)) {
      while (true) {
        outage.tryPoll(() -> seen.set(find(admin, id))); // The first poll succeeds or throws.
        Restore restore = Objects.requireNonNull(seen.get());
        if (restore.getState() != RESTORE_STATE_RUNNING) {
          return restore;
        }
        progress.showAndPause(
            id
                + ": "
                + Text.count(restore.getTopicsDone())
                + " of "
                + Text.count(restore.getTopicCount(), "topic")
                + ", "
                + share(restore.getBytesDone(), restore.getBytes()),
            restore.getObstacle());
      }
    }
  }

  /** {@code 1.0 GiB of 4.0 GiB (25 %)}. The total is approximate, and 0 while it is not known. */
  static String share(long done, long all) {
    return all <= 0 || done > all
        ? Text.bytes(done)
        : Text.bytes(done) + " of " + Text.bytes(all) + " (" + (int) (100.0 * done / all) + " %)";
  }

  private static Restore find(Admin admin, String id) {
    return admin.backups().listRestores().stream()
        .filter(one -> one.getId().equals(id))
        .findFirst()
        .orElseThrow(
            () ->
                CliException.notFound(
                    "cannot watch " + id + ": there is no such restore",
                    "only the restores in progress and the last ten that have ended are kept",
                    "see what runs: flotilla operation list"));
  }
}
