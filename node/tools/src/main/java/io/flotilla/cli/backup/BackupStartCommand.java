package io.flotilla.cli.backup;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.TypedName;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.Backup;
import io.flotilla.text.DisplayFormat;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla backup start [URL]}. */
@Examples(
    value = {
      "flotilla backup start s3://acme/prod",
      "flotilla backup start /mnt/backup --keep 30d --interval 1m"
    },
    notes = {
      "The nodes take the endpoint, the region and the credentials of S3 from their own settings.",
      "Whoever can read the bucket can read every topic."
    },
    seeAlso = {"flotilla backup status", "flotilla topic restore"})
final class BackupStartCommand extends BucketAction<Backup> {

  @Parameters(
      paramLabel = "URL",
      arity = "0..1",
      converter = UrlConverter.class,
      description =
          UrlConverter.FORMS + " Default: the last backup's URL, or the nodes' setting backup.url.")
  String url = "";

  @Option(
      names = "--keep",
      paramLabel = "DURATION",
      description =
          "How long a point stays restorable. A shorter time takes effect after a day, or the"
              + " cluster's backup.keep-delay. Default: unchanged, or 7d.")
  @Nullable Duration keep;

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      description = "The time between two points, 100ms to 1h. Default: unchanged, or 10s.")
  @Nullable Duration interval;

  @Option(
      names = {"-y", "--yes"},
      description =
          "Does not ask before it shortens the window. Required for that without a terminal.")
  boolean yes;

  @Override
  protected String intent() {
    return "start the backup";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    if (keep != null && !yes) {
      confirm(keep, client.admin().backups().describe(), printer.terminal());
    }
    var started = client.admin().backups().start(url, keep, interval);
    started.getWarningsList().forEach(one -> printer.note("warning: " + Text.printable(one)));
    Backup status = started.getBackup();
    var text = new BackupText(status, utc());
    printer.one(
        status,
        "backing up to " + Text.printable(status.getUrl()) + ": " + text.settings(),
        status.getNextKeepMs() == 0
            ? "Next: flotilla backup status"
            : "The window " + text.shrinking());
    return ExitCode.DONE;
  }

  private void confirm(Duration wanted, Backup now, Terminal terminal) throws IOException {
    Duration window = Duration.ofMillis(now.getKeepMs());
    if (wanted.compareTo(window) < 0) {
      terminal.note(
          "This shortens the window from %s to %s. Older points will be deleted for good,"
              .formatted(DisplayFormat.span(window), DisplayFormat.span(wanted)));
      terminal.note(
          "with the topics and events that were deleted before "
              + Text.time(now.getClockUnixMs() - wanted.toMillis(), utc())
              + ".");
      TypedName sure = new TypedName("the window", "shorten", "shorten", "changed");
      sure.requireTerminal(terminal);
      sure.ask(terminal);
    }
  }
}
