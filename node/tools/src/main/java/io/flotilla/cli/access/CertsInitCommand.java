package io.flotilla.cli.access;

import io.flotilla.ca.ClusterFile;
import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Option;

/** {@code flotilla certs init}. */
@Examples(
    value = {"flotilla certs init", "flotilla certs init --file /etc/flotilla/cluster.pem"},
    notes = {
      "The file contains the private key of the cluster's own certificate authority. Copy it to",
      "each node, and keep it secret: it grants administrator access to the cluster."
    },
    seeAlso = {"flotilla node run", "flotilla user create"})
final class CertsInitCommand extends Action<CertsInitCommand.Output> {

  /** The cluster file that was created. */
  record Output(String file, String fingerprint, Instant validUntil, boolean made) {}

  @Option(names = "--file", paramLabel = "FILE", description = "Default: ./cluster.pem.")
  Path file = Path.of(ClusterFile.NAME);

  @Option(names = "--once", description = "Does nothing if the file already exists.")
  boolean once;

  @Override
  protected ExitCode run(Printer printer) throws IOException {
    boolean there = Files.exists(file);
    if (there && !once) {
      throw CliException.local(
          "cannot create " + file,
          "it already exists, and nodes that use it would not trust a new one",
          "use it, or name another file: --file FILE");
    }
    ClusterFile cluster = there ? ClusterFile.read(file) : ClusterFile.create(Instant.now());
    if (!there) {
      cluster.write(file);
    }
    printer.one(
        new Output(file.toString(), cluster.fingerprint(), cluster.validUntil(), !there),
        CertsInitCommand::text);
    return ExitCode.DONE;
  }

  private static List<String> text(Output made) {
    if (!made.made()) {
      return List.of(made.file() + " already exists");
    }
    return List.of(
        "made " + made.file() + ". Keep it secret: whoever has it is an administrator.",
        "next:  copy it to each node, name it in its configuration, and start the nodes:",
        "         security.cluster-file: " + made.file(),
        "then:  flotilla user create NAME --publish TOPIC -s HOST:9095",
        "CA:    " + made.fingerprint());
  }
}
