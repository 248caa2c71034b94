package io.flotilla.cli.backup;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.TypedName;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Backups;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.AcceptBackupResponse;
import io.flotilla.proto.v1.BackupPoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** {@code flotilla backup accept}. */
@Examples(
    value = {"flotilla backup accept --dry-run", "flotilla backup accept --yes"},
    notes = {
      "A copy of this cluster's disks has the same id, and writes to the same folder. Then no",
      "object is deleted, since only one history may need it. Stop that copy before you run this",
      "command. A cluster whose nodes all have other folders or machines may be a copy, too.",
      "It deletes no object until this command confirms that it is the original."
    },
    seeAlso = {"flotilla backup status", "flotilla cluster clone"})
final class BackupAcceptCommand extends BucketAction<BackupAcceptCommand.Output> {

  /** What another copy of this cluster has written. */
  record Output(AcceptBackupResponse found, boolean accepted) {}

  @Option(
      names = {"-y", "--yes"},
      description = "Does not ask for confirmation. Required without a terminal.")
  boolean yes;

  @Option(names = "--dry-run", description = "Shows what would be given up; then exits with 3.")
  boolean dryRun;

  @Override
  protected String intent() {
    return "accept this cluster as the original";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    Backups backups = client.admin().backups();
    AcceptBackupResponse found = backups.accept(true);
    boolean waits = found.getPointCount() > 0 || found.getMoved();
    boolean accepts = waits && !dryRun;
    if (accepts) {
      if (!yes) {
        TypedName sure = new TypedName("what another copy needs", "accept", "give up", "accepted");
        sure.requireTerminal(printer.terminal());
        describe(found).forEach(printer::note);
        sure.ask(printer.terminal());
      }
      found = backups.accept(false);
    }
    printer.one(new Output(found, accepts), this::text);
    return dryRun && waits ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }

  private List<String> describe(AcceptBackupResponse found) {
    List<String> lines = new ArrayList<>();
    if (found.getMoved()) {
      lines.add("All nodes run in other folders or on other machines than before.");
      lines.add(
          "Once accepted, this cluster deletes the objects that it does not need. If it is a copy,"
              + " its original then loses old points and evicted events.");
    }
    if (found.getPointCount() == 0) {
      return lines;
    }
    lines.add(
        "Another copy of this cluster has written "
            + Text.count(found.getPointCount(), "point")
            + ".");
    if (found.hasNewest()) {
      BackupPoint newest = found.getNewest();
      lines.add(
          "The newest is " + newest.getName() + ", of " + BackupText.end(newest, utc()) + ".");
    }
    if (!found.getTopicsList().isEmpty()) {
      lines.add("Only that copy has these topics: " + String.join(", ", found.getTopicsList()));
    }
    lines.add(
        "Once accepted, its points are deleted after "
            + Text.time(found.getKeptUntilUnixMs(), utc())
            + ". Until then they can be restored with --point.");
    return lines.stream().map(Text::printable).toList();
  }

  private List<String> text(Output output) {
    AcceptBackupResponse found = output.found();
    if (found.getPointCount() == 0 && !found.getMoved()) {
      return List.of("no other copy of this cluster has written. Nothing changed.");
    }
    List<String> lines = new ArrayList<>(describe(found));
    lines.add(output.accepted() ? "accepted: old objects are deleted again" : "Nothing changed.");
    return lines;
  }
}
