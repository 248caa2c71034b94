package io.flotilla.cli.backup;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.Backup;

/** {@code flotilla backup status}. */
@Examples(
    value = {"flotilla backup status", "flotilla backup status -o json"},
    notes = {"For a check with an exit code: flotilla doctor --only BackupBehind,BackupDamaged"},
    seeAlso = {"flotilla backup list", "flotilla doctor"})
final class BackupStatusCommand extends WatchableAction<Backup> {

  @Override
  protected String intent() {
    return "describe the backup";
  }

  @Override
  protected void queryAndPrint(FlotillaClient client, Printer printer) {
    printer.one(
        client.admin().backups().describe(), status -> new BackupText(status, utc()).lines());
  }
}
