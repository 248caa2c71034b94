package io.flotilla.cli.doctor;

import io.flotilla.cli.output.Doc;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The output of {@code explain group}. */
@Doc("A consumer group's status, its causes, and what to do.")
record GroupCase(
    @Doc("The group.") String group,
    @Doc("ok, or warn when something is wrong.") String result,
    @Doc("Its status, in one sentence.") String message,
    @Doc("The nodes that were queried.") String where,
    @Doc("What is wrong, the worst first; empty when nothing is.") List<Reason> reasons,
    @Doc("For a work group: the first failing events, and the keys that wait for them.")
        List<Reason> failing,
    @Doc("Time between the two samples; 0: one was enough.") long observedMs,
    @Doc("The group's last change; null if none is recorded.") @Nullable String lastChange,
    @Doc("When that change happened.") @Nullable Instant lastChangeTime,
    @Doc("Its partitions, the worst first.") List<PartitionRow> partitions) {

  /** One partition. */
  @Doc("A partition.")
  record PartitionRow(
      @Doc("The topic.") String topic,
      @Doc("The partition.") int partition,
      @Doc(
              "unknown, no_members, no_owner, owner_lost, not_committing, falling_behind,"
                  + " events_deleted, catching_up, never_committed, keeping_up or caught_up. For a"
                  + " work group also obstructed, failing or parked.")
          String standing,
      @Doc("The id of the member that owns it; null: none.") @Nullable String member,
      @Doc("The lag in events; null if its leader did not report it.") @Nullable Long lagEvents,
      @Doc("Age of the oldest unprocessed event; null if its leader did not report it.")
          @Nullable Long lagMs,
      @Doc("Lag growth in events per second; negative if it shrinks; null with only one sample.")
          @Nullable Double growthPerSecond,
      @Doc("Estimated time until the lag is 0; null if unknown.") @Nullable Long catchUpMs) {}

  List<String> text(boolean wide, boolean utc) {
    Table<PartitionRow> table =
        new Table<PartitionRow>()
            .text("TOPIC", PartitionRow::topic)
            .number("PARTITION", PartitionRow::partition)
            .text("STANDING", row -> row.standing().replace('_', ' '))
            .text("MEMBER", PartitionRow::member)
            .number("LAG EVENTS", PartitionRow::lagEvents)
            .number("LAG S", row -> Text.seconds(row.lagMs()))
            .number("GROWS/S", row -> growth(row.growthPerSecond()))
            .wideNumber("CLEAR IN S", row -> Text.seconds(row.catchUpMs()));
    List<Reason> all = Stream.concat(reasons.stream(), failing.stream()).toList();
    List<String> lines = new ArrayList<>(Reason.text(message, where, all));
    if (lastChange != null && lastChangeTime != null) {
      lines.add("  last    " + Text.printable(lastChange) + ", " + Text.time(lastChangeTime, utc));
    }
    if (!partitions.isEmpty()) {
      lines.add("");
      lines.addAll(table.render(partitions, wide));
    }
    return lines;
  }

  private static String growth(@Nullable Double perSecond) {
    return (perSecond != null && perSecond > 0 ? "+" : "") + Text.rate(perSecond);
  }
}
