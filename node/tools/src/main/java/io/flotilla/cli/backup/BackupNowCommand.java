package io.flotilla.cli.backup;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Json;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.BackupPoint;
import java.time.Duration;
import java.time.Instant;

/** {@code flotilla backup now}. */
@Examples(
    value = {"flotilla backup now", "flotilla backup now --timeout 1h -o json"},
    notes = {"It waits up to 10 minutes, unless --timeout says otherwise."},
    seeAlso = {"flotilla backup status", "flotilla backup verify"})
final class BackupNowCommand extends ClusterAction<BackupPoint> {

  @Override
  protected String intent() {
    return "back up now";
  }

  @Override
  protected Duration defaultTimeout() {
    return BackupCommands.TRANSFER_TIMEOUT;
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    BackupPoint point = client.admin().backups().backUpNow(timeout());
    printer.one(
        point,
        "all that was acknowledged before this command is restorable. For this state: --at "
            + Json.time(Instant.ofEpochMilli(point.getEndedUnixMs())));
    return ExitCode.DONE;
  }
}
