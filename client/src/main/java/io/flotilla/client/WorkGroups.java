package io.flotilla.client;

import io.flotilla.proto.v1.FailingEvent;
import io.flotilla.proto.v1.FailingSelection;
import java.util.List;

/**
 * Lists, retries and skips the failing events of work groups. {@link Admin} lists, describes,
 * resets and deletes the groups. Calls block and fail like those of {@link Admin}; for a consumer
 * group they fail with GROUP_KIND. They need no worker. Thread-safe.
 */
public interface WorkGroups {

  /**
   * Lists the open events that have had an attempt, by topic, partition and offset.
   *
   * @param topic only this topic; empty: all that the caller may read
   * @param limit the most events to return, at least 1
   */
  List<FailingEvent> listFailing(String group, String topic, int limit);

  /**
   * Makes failing events due now, with all of their attempts, and returns how many. If the
   * connection is lost during the call, the exception's kind is OUTCOME_UNKNOWN: check with {@link
   * #listFailing}.
   */
  long retry(String group, FailingSelection events);

  /**
   * Settles failing events without processing them, so that their keys go on. Returns how many. It
   * cannot be undone, but the events stay in their topic. Fails like {@link #retry}.
   */
  long skip(String group, FailingSelection events);
}
