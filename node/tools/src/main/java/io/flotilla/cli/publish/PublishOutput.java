package io.flotilla.cli.publish;

import io.flotilla.cli.output.Doc;
import io.flotilla.cli.output.Text;
import io.flotilla.cli.scheduled.ScheduleOutput;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code publish}. */
@Doc("What was published. All of it is on the disks of a majority.")
record PublishOutput(
    @Doc("The topic.") String topic,
    @Doc("Events that were acknowledged.") long events,
    @Doc("Number of partitions that received events.") int partitions,
    @Doc("Bytes of their keys and values.") long bytes,
    @Doc("Time from the first event read to the last acknowledgement.") long elapsedMs,
    @Doc("The partition of the event; null when there were several.") @Nullable Integer partition,
    @Doc("Its offset there; null when there were several.") @Nullable Long offset,
    @Doc("The topic did not exist and was created.") boolean topicCreated,
    @Doc("The event of --in or --at; otherwise null.") @Nullable ScheduleOutput scheduled) {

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
