package io.flotilla.cli.backup;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.Backup;
import picocli.CommandLine.Command;

/** {@code flotilla backup status}. */
@Command(
    footer = {
      "",
      "For a check with an exit code: flotilla doctor --only BackupBehind,BackupDamaged"
    })
@Examples(
    value = {"flotilla backup status", "flotilla backup status -o json"},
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
