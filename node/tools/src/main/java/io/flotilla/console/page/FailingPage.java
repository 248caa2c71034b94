package io.flotilla.console.page;

import io.flotilla.client.Admin;
import io.flotilla.client.FailingEvent;
import io.flotilla.console.web.Params;
import io.flotilla.doctor.WorkText;
import io.flotilla.text.DisplayFormat;
import java.time.Instant;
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
      FailingEvent.State state,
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
    Instant next = event.nextAttempt();
    return new Row(
        event.partition().topic(),
        String.valueOf(event.topicId()),
        event.partition().partition(),
        String.valueOf(event.offset()),
        key == null ? null : DisplayFormat.printable(key),
        event.state(),
        event.deliveryAttempts(),
        next == null ? null : next.toEpochMilli(),
        DisplayFormat.printable(event.reason()),
        DisplayFormat.printable(event.deadLetterError()));
  }
}
