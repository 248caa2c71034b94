package io.flotilla.cli.publish;

import io.flotilla.cli.output.Text;
import io.flotilla.cli.scheduled.ScheduleOutput;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code publish}. */
record PublishOutput(
    String topic,
    long events,
    int partitions,
    long bytes,
    long elapsedMs,
    @Nullable Integer partition,
    @Nullable Long offset,
    boolean topicCreated,
    @Nullable ScheduleOutput scheduled) {

  List<String> text() {
    String where =
        offset == null
            ? " (" + Text.count(partitions, "partition") + ")"
            : " at " + topic + "-" + partition + "@" + offset;
    return List.of(
        "published "
            + Text.count(events, "event")
            + " to "
            + topic
            + where
            + " in "
            + Text.duration(Duration.ofMillis(elapsedMs)));
  }
}
