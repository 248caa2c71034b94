package io.flotilla.cli.backup;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.Progress;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.VerifyBackupResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla backup verify [URL]}. */
@Examples(
    value = {"flotilla backup verify", "flotilla backup verify s3://acme/prod -o json"},
    notes = {
      "It downloads all events of the point. The exit code is 1 if a restore would lack",
      "something. A damaged segment of the running backup is uploaded again, if the nodes still",
      "have its events. If the URL has this cluster's backup, that one is meant.",
      BucketReading.HELP
    },
    seeAlso = {"flotilla backup list", "flotilla verify"})
final class BackupVerifyCommand extends ClusterAction<VerifyBackupResponse> {

  @Parameters(
      paramLabel = "URL",
      arity = "0..1",
      converter = UrlConverter.class,
      description = UrlConverter.FORMS + " Default: this cluster's backup.")
  String url = "";

  @Mixin PointOptions point = new PointOptions();

  @Option(
      names = "--within",
      paramLabel = "DURATION",
      description = "The timeout of the whole verification. Default: 1d.")
  Duration within = Duration.ofDays(1);

  @Override
  protected String intent() {
    return "verify the backup";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    VerifyBackupResponse found;
    try (Progress progress = new Progress(printer.terminal())) {
      Consumer<VerifyBackupResponse> show = sofar -> progress.show(progress(sofar));
      found =
          BucketReading.of(
              url,
              printer.terminal(),
              () -> client.admin().backups().verify(point.source(url), within, show),
              (server, environment) -> server.verifyBackup(environment, point.source(url), show));
    }
    printer.one(found, this::text);
    return found.getProblemsList().isEmpty() ? ExitCode.DONE : ExitCode.NO;
  }

  private static String progress(VerifyBackupResponse sofar) {
    return "read "
        + Text.count(sofar.getPartitionsDone())
        + " of "
        + Text.count(sofar.getPartitionCount(), "partition")
        + ", "
        + Restores.share(sofar.getBytesDone(), sofar.getBytes());
  }

  private List<String> text(VerifyBackupResponse found) {
    List<String> lines = new ArrayList<>();
    lines.add("source     " + found.getUrl() + ", cluster " + found.getClusterId());
    lines.add("point      " + BackupText.point(found.getPoint(), utc()));
    lines.add(
        "read       "
            + Text.count(found.getPartitionCount(), "partition")
            + ", "
            + Text.count(found.getEvents(), "event")
            + ", "
            + Text.bytes(found.getBytesDone()));
    found.getProblemsList().forEach(problem -> lines.add("problem    " + problem));
    lines.add(
        found.getProblemsList().isEmpty()
            ? "this point can be restored"
            : "a restore of this point would lack this. It needs --partial, or another point");
    return lines.stream().map(Text::printable).toList();
  }
}
