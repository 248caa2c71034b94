package io.flotilla.cli.access;

import io.flotilla.ca.ClusterFile;
import io.flotilla.certs.NodeTrust;
import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.settings.Logins;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code flotilla certs ca}. */
@Examples(
    value = {"flotilla certs ca", "flotilla certs ca --file /etc/flotilla/cluster.pem -o json"},
    notes = {
      "The certificate is not secret. Plain gRPC clients need it as a file to verify the nodes.",
      "If FLOTILLA_SECURITY_CA is set and no cluster file is named, that CA is printed."
    },
    seeAlso = {"flotilla certs init", "flotilla login"})
final class CertsCaCommand extends Action<CertsCaCommand.Output> {

  /** The CA of the nodes' certificates. */
  record Output(String ca, String fingerprint, Instant validUntil) {}

  static final String FILE =
      "The cluster file. Default: FLOTILLA_SECURITY_CLUSTER_FILE, or ./cluster.pem.";

  @Option(names = "--file", paramLabel = "FILE", description = FILE)
  @Nullable Path file;

  @Override
  protected ExitCode run(Printer printer) throws IOException {
    List<X509Certificate> authorities = authorities(printer);
    printer.one(
        new Output(
            authorities.stream().map(NodeTrust::pem).collect(Collectors.joining()),
            NodeTrust.fingerprint(authorities.get(0)),
            authorities.get(0).getNotAfter().toInstant()),
        reply -> List.of(reply.ca().stripTrailing()));
    return ExitCode.DONE;
  }

  private List<X509Certificate> authorities(Printer printer) throws IOException {
    Map<String, String> environment = printer.terminal().environment();
    String external = Logins.path(environment, Logins.CA_FILE, "");
    boolean named = file != null || !Logins.path(environment, Logins.CLUSTER_FILE, "").isEmpty();
    return named || external.isEmpty()
        ? read(file, printer).authorities()
        : NodeTrust.of(Path.of(external)).authorities();
  }

  static ClusterFile read(@Nullable Path named, Printer printer) throws IOException {
    return ClusterFile.read(path(named, printer));
  }

  /** The given file; otherwise the cluster file from the environment, or the default. */
  static Path path(@Nullable Path named, Printer printer) {
    String byDefault =
        Logins.path(printer.terminal().environment(), Logins.CLUSTER_FILE, ClusterFile.NAME);
    Path file = named == null ? Path.of(byDefault) : named;
    if (!Files.exists(file)) {
      throw CliException.usage(
          "cannot read " + file,
          "there is no such file",
          "name the cluster file: --file FILE; or make one: flotilla certs init");
    }
    return file;
  }
}
