package io.flotilla.cli.backup;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.Progress;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.BackupVerification;
import io.flotilla.client.FlotillaClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla backup verify [URL]}. */
@Command(
    footer = {
      "",
      "It downloads all events of the point. The exit code is 1 if a restore would lack",
      "something. A damaged segment of the running backup is uploaded again, if the nodes still",
      "have its events. If the URL has this cluster's backup, that one is meant.",
      BucketReading.HELP
    })
@Examples(
    value = {"flotilla backup verify", "flotilla backup verify s3://acme/prod -o json"},
    seeAlso = {"flotilla backup list", "flotilla verify"})
final class BackupVerifyCommand extends ClusterAction<BackupVerifyCommand.Output> {

  /** The result of verifying a point. */
  record Output(
      String url,
      String clusterId,
      PointOutput point,
      int partitions,
      long events,
      long bytes,
      boolean restorable,
      List<String> problems) {}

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
    BackupVerification found;
    try (Progress progress = new Progress(printer.terminal())) {
      Consumer<BackupVerification> show = sofar -> progress.show(progress(sofar));
      found =
          BucketReading.of(
              url,
              printer.terminal(),
              () -> client.admin().backups().verify(point.source(url), within, show),
              (server, environment) -> server.verifyBackup(environment, point.source(url), show));
    }
    Output output =
        new Output(
            found.url(),
            found.clusterId(),
            PointOutput.of(found.point()),
            found.partitionCount(),
            found.events(),
            found.bytesDone(),
            found.problems().isEmpty(),
            found.problems());
    printer.one(output, this::text);
    return output.restorable() ? ExitCode.DONE : ExitCode.NO;
  }

  private static String progress(BackupVerification sofar) {
    return "read "
        + Text.count(sofar.partitionsDone())
        + " of "
        + Text.count(sofar.partitionCount(), "partition")
        + ", "
        + Restores.share(sofar.bytesDone(), sofar.bytes());
  }

  private List<String> text(Output found) {
    List<String> lines = new ArrayList<>();
    lines.add("source     " + found.url() + ", cluster " + found.clusterId());
    lines.add("point      " + found.point().text(utc()));
    lines.add(
        "read       "
            + Text.count(found.partitions(), "partition")
            + ", "
            + Text.count(found.events(), "event")
            + ", "
            + Text.bytes(found.bytes()));
    found.problems().forEach(problem -> lines.add("problem    " + problem));
    lines.add(
        found.restorable()
            ? "this point can be restored"
            : "a restore of this point would lack this. It needs --partial, or another point");
    return lines.stream().map(Text::printable).toList();
  }
}
