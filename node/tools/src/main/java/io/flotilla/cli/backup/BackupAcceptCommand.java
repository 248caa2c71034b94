package io.flotilla.cli.backup;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.TypedName;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.BackupPoint;
import io.flotilla.client.Backups;
import io.flotilla.client.FlotillaClient;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code flotilla backup accept}. */
@Command(
    footer = {
      "",
      "A copy of this cluster's disks has the same id, and writes to the same folder. Then no",
      "object is deleted, since only one history may need it. Stop that copy before you run this",
      "command."
    })
@Examples(
    value = {"flotilla backup accept --dry-run", "flotilla backup accept --yes"},
    seeAlso = {"flotilla backup status", "flotilla cluster clone"})
final class BackupAcceptCommand extends ClusterAction<BackupAcceptCommand.Output> {

  /** What another copy of this cluster has written. */
  record Output(
      long points,
      @Nullable PointOutput newest,
      List<String> topics,
      @Nullable Instant keptUntil,
      boolean accepted) {

    static Output of(Backups.ForeignPoints found, boolean accepted) {
      BackupPoint newest = found.newest();
      return new Output(
          found.count(),
          newest == null ? null : PointOutput.of(newest),
          found.topics(),
          found.keptUntil(),
          accepted);
    }
  }

  @Option(
      names = {"-y", "--yes"},
      description = "Does not ask for confirmation. Required without a terminal.")
  boolean yes;

  @Option(names = "--dry-run", description = "Shows what would be given up; then exits with 3.")
  boolean dryRun;

  @Override
  protected String intent() {
    return "accept the other copy's points";
  }

  @Override
  protected Duration defaultTimeout() {
    return BackupCommands.BUCKET_TIMEOUT;
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    Backups backups = client.admin().backups();
    Output found = Output.of(backups.accept(true), false);
    if (found.points() > 0 && !dryRun) {
      if (!yes) {
        TypedName sure = new TypedName("the other copy's points", "accept", "give up", "accepted");
        sure.requireTerminal(printer.terminal());
        describe(found).forEach(printer.terminal()::note);
        sure.ask(printer.terminal());
      }
      found = Output.of(backups.accept(false), true);
    }
    printer.one(found, this::text);
    return dryRun && found.points() > 0 ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }

  private List<String> describe(Output found) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "Another copy of this cluster has written " + Text.count(found.points(), "point") + ".");
    if (found.newest() != null) {
      lines.add(
          "The newest is " + found.newest().name() + ", of " + found.newest().end(utc()) + ".");
    }
    if (!found.topics().isEmpty()) {
      lines.add("Only that copy has these topics: " + String.join(", ", found.topics()));
    }
    lines.add(
        "Once accepted, its points are deleted after "
            + Text.time(found.keptUntil(), utc())
            + ". Until then they can be restored with --point.");
    return lines.stream().map(Text::printable).toList();
  }

  private List<String> text(Output found) {
    if (found.points() == 0) {
      return List.of("no other copy of this cluster has written. Nothing changed.");
    }
    List<String> lines = new ArrayList<>(describe(found));
    lines.add(found.accepted() ? "accepted: old objects are deleted again" : "Nothing changed.");
    return lines;
  }
}
