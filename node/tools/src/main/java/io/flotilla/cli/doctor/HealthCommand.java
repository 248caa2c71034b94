package io.flotilla.cli.doctor;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Option;

/** {@code flotilla cluster health}. */
@Examples(
    value = {
      "flotilla cluster health",
      "flotilla cluster health --wait --timeout 2m",
      "flotilla cluster health -o json"
    },
    notes = {
      "Healthy means: a given server responds, and all nodes reach each other. The metadata and",
      "every partition have a leader and all replicas. No replica is damaged or far behind, and",
      "no disk is full. Scripts can wait for this state. flotilla doctor checks more: clocks,",
      "versions, limits, consumer groups, and disks that are filling up. It also reports problems",
      "that are less urgent."
    },
    seeAlso = {"flotilla doctor"})
public final class HealthCommand extends ClusterAction<Health> {

  private static final Duration ASK_EVERY = Duration.ofMillis(500);

  @Option(
      names = "--wait",
      description =
          "Waits up to --timeout until the cluster is healthy. Reports on standard error what"
              + " it is waiting for. Exit code 0 once it is healthy, 1 on timeout.")
  boolean wait;

  @Override
  protected String intent() {
    return "say whether the cluster is healthy";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    Health health = wait ? await(client, printer.terminal()) : check(client);
    printer.one(health, Health::text);
    return health.healthy() ? ExitCode.DONE : ExitCode.NO;
  }

  private Health await(FlotillaClient client, Terminal terminal) throws InterruptedException {
    long started = System.nanoTime();
    String lastLine = "";
    while (true) {
      Health health = check(client);
      Duration waited = Duration.ofNanos(System.nanoTime() - started);
      if (health.healthy() || waited.plus(ASK_EVERY).compareTo(timeout()) > 0) {
        terminal.progress("");
        return health.after(lastLine.isEmpty() ? Duration.ZERO : waited);
      }
      String line = Text.printable(health.message());
      if (terminal.errIsLive()) {
        terminal.progress("waiting for " + Text.duration(waited) + ": " + line);
      } else if (!lastLine.equals(line)) {
        terminal.note("waiting: " + line);
      }
      lastLine = line;
      TimeUnit.MILLISECONDS.sleep(ASK_EVERY.toMillis());
    }
  }

  private Health check(FlotillaClient client) {
    try {
      return Health.of(new Examination(client, timeout(), false, Set.of()).run());
    } catch (FlotillaClientException e) {
      return Health.failed(e.getMessage());
    }
  }
}
