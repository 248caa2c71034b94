package io.flotilla.console.page;

import io.flotilla.client.Admin;
import io.flotilla.console.web.Params;
import io.flotilla.doctor.WorkText;
import io.flotilla.proto.v1.FailingEvent;
import io.flotilla.text.DisplayFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The first failing events of a work group. They are listed with the caller's own rights, because
 * keys and reasons need READ.
 *
 * @param more whether more events are failing
 */
public record FailingPage(List<Row> rows, boolean more) {

  private static final int ROWS_MAX = 100;

  /** An event. Its ids are text, because JavaScript's numbers are too small. */
  record Row(
      String topic,
      String topicId,
      int partition,
      String offset,
      @Nullable String key,
      String state,
      int attempts,
      @Nullable Long nextMs,
      String reason,
      String deadLetterError) {}

  public static FailingPage of(Admin admin, Params params) {
    List<FailingEvent> found =
        admin.workGroups().listFailing(params.required("name"), "", ROWS_MAX + 1);
    return new FailingPage(
        found.stream().limit(ROWS_MAX).map(FailingPage::row).toList(), found.size() > ROWS_MAX);
  }

  private static Row row(FailingEvent event) {
    String key = WorkText.key(event);
    long next = event.getNextAttemptUnixMs();
    return new Row(
        event.getTopic(),
        String.valueOf(event.getTopicId()),
        event.getPartition(),
        String.valueOf(event.getOffset()),
        key == null ? null : DisplayFormat.printable(key),
        WorkText.state(event),
        event.getDeliveryAttempts(),
        next == 0 ? null : next,
        DisplayFormat.printable(event.getReason()),
        DisplayFormat.printable(event.getDeadLetterError()));
  }
}
