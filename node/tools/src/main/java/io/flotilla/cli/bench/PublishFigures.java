package io.flotilla.cli.bench;

import io.flotilla.cli.output.Text;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code bench publish} and {@code bench latency}. */
record PublishFigures(
    String topic,
    long events,
    long failed,
    Throughput throughput,
    Percentiles latency,
    @Nullable Cost nodes,
    @Nullable Cost client) {

  static PublishFigures of(String topic, LoadGenerator load, Measurement.Result result) {
    return new PublishFigures(
        topic,
        result.events(),
        load.failed(),
        Throughput.of(result.windows()),
        Percentiles.of(result.times()),
        result.nodes(),
        result.client());
  }

  List<String> text() {
    return new FigureTable()
        .add("acknowledged", Text.count(events, "event") + " of " + topic)
        .add("failed", Text.count(failed))
        .add("throughput", throughput.text())
        .add("latency", latency.text())
        .costs(nodes, client)
        .lines();
  }
}
