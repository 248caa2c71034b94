package io.flotilla.cli.access;

import io.flotilla.ca.ClusterFile;
import io.flotilla.certs.NodeTrust;
import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.settings.Logins;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.SecurityDescription;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code flotilla certs rotate}. */
@Examples(
    value = {
      "flotilla certs rotate --dry-run",
      "flotilla certs rotate --file /etc/flotilla/cluster.pem"
    },
    notes = {
      "Each run applies one step to the cluster file. Step 1 adds a new trusted CA. Step 2 makes",
      "it the signing CA. Step 3 removes the old CA. Copy the file to all nodes after each step.",
      "The nodes need no restart. A step is refused until all nodes have the file of the previous",
      "step."
    },
    seeAlso = {"flotilla security status", "flotilla certs ca"})
final class CertsRotateCommand extends ClusterAction<CertsRotateCommand.Output> {

  private static final List<String> STEPS =
      List.of(
          "a new CA is trusted beside the old one",
          "the new CA signs",
          "the old CA is no longer trusted");
  private static final List<String> THEN =
      List.of(
          "give programs the new flotilla certs ca, and Prometheus the new flotilla certs"
              + " metrics-token;\n"
              + "       after that: flotilla certs rotate --step 2",
          "flotilla certs rotate --step 3; users must run flotilla login again",
          "nothing: the CA is replaced");

  /** A step of a CA rotation. */
  record Output(String file, int step, boolean done) {}

  @Option(names = "--file", paramLabel = "FILE", description = CertsCaCommand.FILE)
  @Nullable Path file;

  @Option(
      names = "--dry-run",
      description = "Shows which step is next, and whether the nodes are ready for it.")
  boolean dryRun;

  @Option(
      names = "--step",
      paramLabel = "N",
      description = "The step to take, 1 to 3; refused unless it is the next one. Default: 1.")
  int step = 1;

  @Override
  protected String intent() {
    return "replace the CA";
  }

  @Override
  protected FlotillaClient.Builder client(String servers, Printer printer) {
    return Logins.administrator(CertsCaCommand.path(file, printer)).client(servers);
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    Path path = CertsCaCommand.path(file, printer);
    ClusterFile cluster = ClusterFile.read(path);
    if (!dryRun && step != cluster.nextStep()) {
      throw CliException.usage(
          "cannot take step " + step + " with " + path,
          "step " + cluster.nextStep() + " is next: " + STEPS.get(cluster.nextStep() - 1),
          "when all clients are ready for that, add --step " + cluster.nextStep());
    }
    List<String> authorities = cluster.authorities().stream().map(NodeTrust::fingerprint).toList();
    for (SecurityDescription node : client.access().describeSecurity()) {
      if (!node.authorities().equals(authorities)) {
        throw CliException.local(
            "cannot " + intent(),
            "node "
                + node.nodeId()
                + (node.mode().isEmpty()
                    ? " does not answer"
                    : " has a different cluster file than " + path),
            "give all nodes the newest file, and run this with it; flotilla security status shows"
                + " what they have");
      }
    }
    if (!dryRun) {
      cluster.rotated(Instant.now()).replace(path);
    }
    printer.one(new Output(path.toString(), cluster.nextStep(), !dryRun), CertsRotateCommand::text);
    return ExitCode.DONE;
  }

  private static List<String> text(Output reply) {
    String step = "step " + reply.step() + " of 3: " + STEPS.get(reply.step() - 1);
    return reply.done()
        ? List.of(
            step,
            "next:  copy " + reply.file() + " to each node",
            "then:  " + THEN.get(reply.step() - 1))
        : List.of("all nodes are ready for " + step);
  }
}
