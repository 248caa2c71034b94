package io.flotilla.cli.cluster;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Doc;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Shape;
import io.flotilla.client.FlotillaClient;
import io.flotilla.words.DisplayFormat;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/** {@code flotilla node token}. */
@Command(
    footer = {
      "",
      "The new node uses the token to fetch the cluster file, so keep it secret. It is valid for",
      "one node and for 30 minutes. Only administrators can create one."
    })
@Examples(
    value = {"flotilla node token", "flotilla node token -o json"},
    seeAlso = {"flotilla node run"})
final class NodeTokenCommand extends ClusterAction {

  /** The command's output. */
  @Doc("What a new node needs to join a secured cluster.")
  record Answer(
      @Doc("For FLOTILLA_JOIN_TOKEN; valid once, for 30 minutes.") String token,
      @Doc("For `--join`: the nodes' hosts and client ports.") String join) {}

  @Override
  public Shape shape() {
    return Shape.one(Answer.class);
  }

  @Override
  protected String intent() {
    return "make a join token";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    // Use a node's advertised address, because the one given to this command is often localhost.
    String join =
        client.admin().describeCluster(false).nodes().stream()
            .map(node -> DisplayFormat.address(node.host(), node.port()))
            .collect(Collectors.joining(","));
    printer.one(new Answer(client.access().createJoinToken(), join), NodeTokenCommand::text);
    return ExitCode.DONE;
  }

  private static List<String> text(Answer answer) {
    return List.of(
        "a token for one node, valid for 30 minutes. Keep it secret. On the new machine, run:",
        "  FLOTILLA_JOIN_TOKEN=" + answer.token() + " \\",
        "    flotilla node --join " + answer.join() + " --data /var/lib/flotilla",
        "later starts need no token");
  }
}
