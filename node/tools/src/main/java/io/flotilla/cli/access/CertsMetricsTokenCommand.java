package io.flotilla.cli.access;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code flotilla certs metrics-token}. */
@Examples(
    value = {
      "flotilla certs metrics-token",
      "flotilla certs metrics-token --file /etc/flotilla/cluster.pem"
    },
    notes = {
      "Prometheus sends the token as \"authorization: Bearer TOKEN\" to http.port.",
      "The token only allows reading metrics. It is the same on all nodes of a cluster."
    },
    seeAlso = {"flotilla certs ca"})
final class CertsMetricsTokenCommand extends Action<CertsMetricsTokenCommand.Output> {

  /** The token that Prometheus uses to scrape metrics. */
  record Output(String token) {}

  @Option(names = "--file", paramLabel = "FILE", description = CertsCaCommand.FILE)
  @Nullable Path file;

  @Override
  protected ExitCode run(Printer printer) throws IOException {
    String token = CertsCaCommand.read(file, printer).metricsToken();
    printer.one(new Output(token), token);
    return ExitCode.DONE;
  }
}
