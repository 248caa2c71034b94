package io.flotilla.cli.access;

import io.flotilla.cli.command.CommandTable;
import java.util.List;

/** {@code flotilla certs}: the parent of its subcommands. */
public final class CertsCommand {

  private CertsCommand() {}

  public static CommandTable table() {
    return new CommandTable(
            List.of("flotilla certs init", "flotilla certs ca"),
            List.of("flotilla user create", "flotilla login"))
        .with(
            "init",
            "Makes the cluster file, with which nodes are encrypted and ask for tokens.",
            () -> new CertsInitCommand())
        .with(
            "ca",
            "Writes the certificate by which clients know the nodes.",
            () -> new CertsCaCommand())
        .with(
            "secret",
            "Puts the cluster file into a Secret of Kubernetes, unless there is one.",
            () -> new CertsSecretCommand())
        .with(
            "metrics-token",
            "Writes the token with which Prometheus reads the metrics of nodes.",
            () -> new CertsMetricsTokenCommand())
        .with(
            "rotate",
            "Replaces the cluster's CA in three steps, while the nodes run.",
            () -> new CertsRotateCommand());
  }
}
