package io.flotilla.cli.backup;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.Restore;
import java.time.Duration;
import picocli.CommandLine.Option;

/** {@code flotilla cluster promote}. */
@Examples(
    value = {"flotilla cluster promote", "flotilla cluster promote --partial"},
    notes = {
      "The standby first imports what it can still reach, and also works without the bucket. It",
      "cannot stop the old cluster. If that still runs: stop its clients, and run flotilla backup",
      "now there."
    },
    seeAlso = {"flotilla cluster restore", "flotilla backup start"})
public final class ClusterPromoteCommand extends ClusterAction<Restore> {

  @Option(
      names = "--partial",
      description = "Goes ahead although events or committed offsets are not imported.")
  boolean partial;

  @Override
  protected String intent() {
    return "promote the cluster";
  }

  @Override
  protected Duration defaultTimeout() {
    return BackupCommands.TRANSFER_TIMEOUT;
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    printer.note("waiting for the newest point to be imported");
    Restore promoted = client.admin().backups().promote(partial, timeout());
    return new RestoreText(promoted, utc()).print(printer);
  }
}
