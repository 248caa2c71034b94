package io.flotilla.cli.local;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla cluster clone}. */
@Examples(
    value = {
      "flotilla cluster clone staging --data /var/lib/flotilla",
      "flotilla cluster clone staging --data copy-1 --data copy-2 --data copy-3"
    },
    notes = {
      "Run it on the copy of each node, before you start it. The same name gives the same id on",
      "each machine. The new cluster and the original then reject each other's calls. Users,",
      "tokens and certificates stay valid in both."
    },
    seeAlso = {"flotilla node run"})
public final class ClusterCloneCommand extends Action<ClusterCloneCommand.Cloned> {
  /** The identity of the copies. */
  record Cloned(String clusterId) {}

  @Parameters(
      paramLabel = "NAME",
      description = "Any text that no other copy of this cluster has used.")
  String name = "";

  @Option(
      names = "--data",
      paramLabel = "DIR",
      required = true,
      description = "A copy of a node's data folder. May be repeated.")
  List<Path> data = new ArrayList<>();

  @Override
  protected ExitCode run(Printer printer) throws Exception {
    String id =
        Server.call("give the copies a new cluster id", server -> server.cloneCluster(data, name));
    printer.one(
        new Cloned(id),
        "the new cluster id is " + id,
        "give the copies their own addresses in cluster.nodes, and start them",
        "if they advertise the original's Kafka addresses, change those, too",
        "evicted events stay in the original's backup, where it may delete them");
    return ExitCode.DONE;
  }
}
