package io.flotilla.cli.backup;

import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.Admin;
import io.flotilla.proto.v1.Restore;
import picocli.CommandLine.Option;

/** The options that both restore commands have. Filled by the parser, then only read. */
final class RestoreOptions {

  @Option(
      names = "--partial",
      description =
          "Also restores if the point lacks events or objects, and lists what is lacking."
              + " Repeating a failed restore with this option continues it.")
  boolean partial;

  @Option(names = "--no-wait", description = "Returns as soon as the restore has begun.")
  boolean noWait;

  @Option(
      names = "--dry-run",
      description = "Shows the point, the size, and what does not fit; then exits with 3.")
  boolean dryRun;

  /** Waits for a restore that has begun, unless these options say otherwise, and prints it. */
  ExitCode finish(Restore begun, Admin admin, Printer printer, boolean utc)
      throws InterruptedException {
    Restore last = begun;
    if (!dryRun && !noWait) {
      printer.note(begun.getId() + " has begun. Ctrl-C ends this command, not the restore.");
      last = Restores.await(admin, begun.getId(), printer.terminal());
    }
    return new RestoreText(last, utc).print(printer);
  }
}
