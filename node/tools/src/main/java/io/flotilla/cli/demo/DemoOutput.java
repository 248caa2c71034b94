package io.flotilla.cli.demo;

import io.flotilla.cli.output.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The result of the demo. */
record DemoOutput(
    long published,
    long acknowledged,
    long received,
    long lost,
    long duplicated,
    long longestPauseMs)
    implements DemoAction.Result {

  @Override
  public boolean success() {
    return acknowledged > 0 && lost == 0 && duplicated == 0;
  }

  @Override
  public List<String> text() {
    List<Map.Entry<String, Long>> rows =
        List.of(
            Map.entry("published", published),
            Map.entry("acknowledged", acknowledged),
            Map.entry("received", received),
            Map.entry("lost", lost),
            Map.entry("duplicated", duplicated),
            Map.entry("longest pause, ms", longestPauseMs));
    Table<Map.Entry<String, Long>> table =
        new Table<Map.Entry<String, Long>>()
            .text("EVENTS", Map.Entry::getKey)
            .number("COUNT", Map.Entry::getValue);
    List<String> lines = new ArrayList<>(table.render(rows, false));
    lines.add(
        "demo: published="
            + published
            + " acknowledged="
            + acknowledged
            + " received="
            + received
            + " lost="
            + lost
            + " duplicated="
            + duplicated
            + " longest-pause-ms="
            + longestPauseMs);
    return lines;
  }
}
