package io.flotilla.cli.demo;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.LibraryLogs;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.local.ClusterFolder;
import io.flotilla.cli.local.LocalCluster;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A demo: starts a cluster in a temporary folder, runs its steps, and checks their result. The
 * folder is deleted on success and kept on failure. The processes are always stopped.
 */
abstract class DemoAction<O extends Record & DemoAction.Result> extends Action<O> {

  private static final int NODES = 3;
  private static final Duration ASK_TIMEOUT = Duration.ofSeconds(5);

  /** How a demo has ended. */
  interface Result {
    boolean success();

    /** A short table and the last line. */
    List<String> text();
  }

  /** Runs the steps on a cluster that is ready, and has the topic. */
  abstract O steps(DemoCluster demo) throws Exception;

  @Override
  protected final ExitCode run(Printer printer) throws Exception {
    LibraryLogs.turnOff();
    Path temporary = Files.createTempDirectory("flotilla-demo-");
    ClusterFolder folder = ClusterFolder.create(temporary, NODES, 0).withKafkaPort(0);
    O reply;
    try {
      reply = runDemo(folder, printer);
    } catch (Exception e) {
      printer.note("the demo failed; logs and data are kept in " + temporary);
      throw e;
    }
    if (reply.success()) {
      folder.delete();
    } else {
      printer.note("the demo failed; logs and data are kept in " + temporary);
    }
    printer.one(reply, a -> a.text());
    return reply.success() ? ExitCode.DONE : ExitCode.NO;
  }

  private O runDemo(ClusterFolder folder, Printer printer) throws Exception {
    try (LocalCluster cluster = new LocalCluster(folder, printer.terminal().environment());
        FlotillaClient client = folder.client(ASK_TIMEOUT)) {
      DemoCluster demo = new DemoCluster(folder, cluster, client, printer);
      demo.start();
      return steps(demo);
    }
  }
}
