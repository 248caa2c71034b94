package io.flotilla.cli.scheduled;

import io.flotilla.cli.output.Text;
import io.flotilla.client.ScheduleStatus;
import java.time.Instant;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The output of the commands that schedule or cancel an event. */
public record ScheduleOutput(
    String id, String state, int partition, @Nullable Instant due, @Nullable Long offset) {

  public static ScheduleOutput of(String id, ScheduleStatus status) {
    String state = status.state().name().toLowerCase(Locale.ROOT);
    return new ScheduleOutput(id, state, status.partition(), status.due(), status.offset());
  }

  public String text(String topic, boolean utc) {
    String event = "event " + Text.printable(id);
    String where = topic + "-" + partition;
    return switch (state) {
      case "waiting" -> "scheduled " + event + " in " + where + " for " + Text.time(due, utc);
      case "published" -> event + " is already published, at " + where + "@" + offset;
      case "cancelled" -> event + " is cancelled";
      default -> "no " + event + " with this key is known. See: flotilla scheduled list " + topic;
    };
  }
}
