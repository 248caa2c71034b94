package io.flotilla.console.page;

import com.google.common.base.Ascii;
import io.flotilla.client.ScheduledEvent;
import io.flotilla.client.Scheduler;
import io.flotilla.console.web.Params;
import io.flotilla.text.DisplayFormat;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The scheduled events of a topic that are due first. They are listed with the caller's own rights.
 *
 * @param more whether more events wait
 */
public record SchedulePage(List<Row> rows, boolean more) {
  private static final int ROWS_MAX = 100;
  private static final int KEY_CHARS_MAX = 200;

  /** An event. Its revision is text, because JavaScript's numbers are too small. */
  record Row(
      String id,
      @Nullable String key,
      @Nullable String keyBase64,
      long dueMs,
      int bytes,
      String user,
      String revision) {}

  public static SchedulePage of(Scheduler scheduler, Params params) {
    List<Row> found =
        scheduler.list(params.required("name")).limit(ROWS_MAX + 1).map(SchedulePage::row).toList();
    return new SchedulePage(found.stream().limit(ROWS_MAX).toList(), found.size() > ROWS_MAX);
  }

  private static Row row(ScheduledEvent event) {
    byte[] key = event.key();
    return new Row(
        event.id(),
        key == null
            ? null
            : DisplayFormat.printable(
                Ascii.truncate(DisplayFormat.textOrHex(key, true), KEY_CHARS_MAX, "...")),
        key == null ? null : Base64.getEncoder().encodeToString(key),
        event.due().toEpochMilli(),
        event.sizeBytes(),
        event.user(),
        String.valueOf(event.revision()));
  }
}
