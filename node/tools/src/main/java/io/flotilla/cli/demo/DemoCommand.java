package io.flotilla.cli.demo;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.LibraryLogs;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.local.ClusterFolder;
import io.flotilla.cli.local.LocalCluster;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * {@code flotilla demo}: starts a cluster in a temporary folder, runs the demo, and checks its
 * result. The folder is deleted on success and kept on failure. The processes are always stopped.
 */
@Examples(
    value = {"flotilla demo", "flotilla demo -o json"},
    seeAlso = {"flotilla up"})
public final class DemoCommand extends Action<DemoOutput> {

  private static final int NODES = 3;
  private static final Duration ASK_TIMEOUT = Duration.ofSeconds(5);

  @Override
  protected ExitCode run(Printer printer) throws Exception {
    LibraryLogs.turnOff();
    Path temporary = Files.createTempDirectory("flotilla-demo-");
    ClusterFolder folder = ClusterFolder.create(temporary, NODES, 0).withKafkaPort(0);
    DemoOutput reply;
    try {
      reply = runDemo(folder, printer);
    } catch (Exception e) {
      printer.terminal().note("the demo failed; logs and data are kept in " + temporary);
      throw e;
    }
    if (reply.success()) {
      folder.delete();
    } else {
      printer.terminal().note("the demo failed; logs and data are kept in " + temporary);
    }
    printer.one(reply, a -> a.text());
    return reply.success() ? ExitCode.DONE : ExitCode.NO;
  }

  private static DemoOutput runDemo(ClusterFolder folder, Printer printer) throws Exception {
    try (LocalCluster cluster = new LocalCluster(folder, printer.terminal().environment());
        FlotillaClient client = folder.client(ASK_TIMEOUT)) {
      return new DemoSteps(folder, cluster, client, printer).run();
    }
  }
}
