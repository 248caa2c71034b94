package io.flotilla.cli.backup;

import io.flotilla.cli.command.CommandTable;
import java.time.Duration;
import java.util.List;

/** The subcommands of {@code backup}. */
public final class BackupCommands {

  /** The default timeout of calls that wait for uploads or imports. */
  static final Duration TRANSFER_TIMEOUT = Duration.ofMinutes(10);

  private BackupCommands() {}

  public static CommandTable table() {
    return new CommandTable(
            List.of("flotilla backup start s3://acme/prod", "flotilla backup status"),
            List.of("flotilla topic restore", "flotilla cluster restore"))
        .with(
            "start",
            "Starts the continuous backup, or changes its settings.",
            () -> new BackupStartCommand())
        .with(
            "status",
            "Shows up to when a restore is possible, and what is behind.",
            () -> new BackupStatusCommand())
        .with(
            "now",
            "Waits until all that was acknowledged so far is restorable.",
            () -> new BackupNowCommand())
        .with(
            "list",
            "Lists what can be restored: clusters, times and topics, also deleted ones.",
            () -> new BackupListCommand())
        .with(
            "verify",
            "Reads and checks all that a restore would read.",
            () -> new BackupVerifyCommand())
        .with(
            "evict",
            "Frees disk space of a tiered topic while the bucket is down.",
            () -> new BackupEvictCommand())
        .with("stop", "Stops the backup. What it has saved stays.", () -> new BackupStopCommand())
        .with(
            "accept",
            "Lets old objects be deleted again, after a copy of this cluster has written.",
            () -> new BackupAcceptCommand());
  }
}
