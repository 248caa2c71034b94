package io.flotilla.cli.bench;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ProducerOptions;
import picocli.CommandLine.ArgGroup;

/**
 * The base class of benchmarks that publish. Holds the options for topic, events and duration.
 * Confined to the main thread.
 */
abstract class LoadAction<O> extends ClusterAction<O> {

  @ArgGroup(validate = false, heading = "%nTopic:%n", order = 70)
  TopicFlags where = new TopicFlags();

  @ArgGroup(validate = false, heading = "%nEvents:%n", order = 75)
  EventFlags what = new EventFlags();

  @ArgGroup(validate = false, heading = "%nTime:%n", order = 80)
  TimeFlags time = new TimeFlags();

  @Override
  protected final String topic() {
    return where.topic;
  }

  @Override
  protected final String intent() {
    return "measure publishing to \"" + where.topic + "\"";
  }

  /** Measures publishing, as {@code bench publish} and {@code bench latency} do. */
  final ExitCode publish(FlotillaClient client, Printer printer, LoadGenerator.Plan plan) {
    Payloads payloads = Payloads.of(what, printer.terminal());
    time.check();
    where.open(client);
    try (LoadGenerator load = load(client, plan, payloads, (n, due) -> payloads.event(n))) {
      Measurement measurement = new Measurement(load, printer.terminal(), Processes.nodes(client));
      measurement.warmUp(time.warmUp);
      PublishFigures figures =
          PublishFigures.of(plan.topic(), load, measurement.measure(time.duration));
      printer.one(figures, PublishFigures::text);
      return end(load, printer);
    }
  }

  final LoadGenerator load(
      FlotillaClient client,
      LoadGenerator.Plan plan,
      Payloads payloads,
      LoadGenerator.EventFactory maker) {
    ProducerOptions options =
        what.options(plan.producers(), payloads.valueBytesMax(), Runtime.getRuntime().maxMemory());
    return new LoadGenerator(() -> client.producer(options), plan, maker).start();
  }

  /** The exit code. If events failed, also prints why, because the results are then misleading. */
  static ExitCode end(LoadGenerator load, Printer printer) {
    if (load.failed() == 0) {
      return ExitCode.DONE;
    }
    printer.note("some events failed, first with: " + load.firstFailure());
    return ExitCode.NO;
  }
}
