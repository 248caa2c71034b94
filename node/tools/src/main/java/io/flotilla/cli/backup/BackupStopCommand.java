package io.flotilla.cli.backup;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.Backup;

/** {@code flotilla backup stop}. */
@Examples(
    value = {"flotilla backup stop", "flotilla backup stop -o json"},
    notes = {
      "It needs no bucket, and deletes nothing. Old objects then stay beyond the window, too."
    },
    seeAlso = {"flotilla backup start", "flotilla backup list"})
final class BackupStopCommand extends ClusterAction<Backup> {

  @Override
  protected String intent() {
    return "stop the backup";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    Backup status = client.admin().backups().stop();
    printer.one(
        status,
        status.getUrl().isEmpty()
            ? "there is no backup. Nothing changed."
            : "the backup is stopped, so new events cannot be restored. Its objects stay in "
                + Text.printable(status.getUrl())
                + ", also beyond the window.");
    return ExitCode.DONE;
  }
}
