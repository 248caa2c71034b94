package io.flotilla.cli.bench;

import io.flotilla.cli.output.Text;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code bench end-to-end}. */
record EndToEndFigures(
    String topic,
    long rate,
    long acknowledged,
    long received,
    long failed,
    Percentiles acknowledgement,
    Percentiles delivery,
    @Nullable Cost nodes,
    @Nullable Cost client) {

  List<String> text() {
    return new FigureTable()
        .add("due", Text.count(rate) + " events/s to " + topic)
        .add("acknowledged", Text.count(acknowledged))
        .add("received", Text.count(received))
        .add("failed", Text.count(failed))
        .add("to acknowledgement", acknowledgement.text())
        .add("to delivery", delivery.text())
        .costs(nodes, client)
        .lines();
  }
}
