package io.flotilla.cli.topic;

import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClientException;
import java.time.Duration;
import java.time.Instant;
import picocli.CommandLine.Option;

/** The option of commands that remove events, for which the nodes first back the topic up. */
final class BackupFirst {

  /** The nodes wait up to 30 s for the backup. */
  static final Duration TIMEOUT = Duration.ofSeconds(45);

  @Option(
      names = "--skip-backup",
      description =
          "Goes ahead without waiting until the backup has the events that this may remove.")
  boolean skip;

  /** Says until when deleted events can be restored, and when they are erased. */
  String kept(Instant until, boolean utc) {
    return "The backup keeps "
        + (skip ? "the events that it already has" : "the events")
        + " until "
        + Text.time(until, utc)
        + ", and erases them within 4 more days.";
  }

  /** Before the question: an operator who once started a backup may rely on it. */
  static void warnIfStopped(Admin admin, Terminal terminal, boolean utc) {
    long stopped;
    try {
      stopped = admin.backups().describe().getStoppedUnixMs();
    } catch (FlotillaClientException noBackupOrNoRight) {
      return;
    }
    if (stopped != 0) {
      terminal.note(
          "warning: the backup is stopped, so events since "
              + Text.time(stopped, utc)
              + " cannot be restored. To continue it: flotilla backup start");
    }
  }
}
