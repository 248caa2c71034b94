package io.flotilla.client.internal.publish;

import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import java.util.ArrayList;
import java.util.List;

/**
 * Divides a batch that a node has rejected because of some of its events. The client cannot prevent
 * such rejections: they depend on settings of the topic or the node, which may change at any time.
 * Stateless.
 */
final class BatchParts {
  private BatchParts() {}

  /** Whether other events of a batch may be accepted after this error. */
  static boolean helps(Batch batch, CallError error) {
    return batch.eventCount() > 1
        && !batch.uncertain
        && (error.is(ErrorReason.ERROR_REASON_MISSING_KEY)
            || error.is(ErrorReason.ERROR_REASON_EVENT_TOO_LARGE));
  }

  /** Replaces each rejected batch by the parts to send. Fails the events that caused it. */
  static List<Batch> divide(List<Batch> batches, Completions completions) {
    List<Batch> all = new ArrayList<>();
    for (Batch batch : batches) {
      CallError error = batch.rejection;
      all.addAll(error == null ? List.of(batch) : divide(batch, error, completions));
    }
    return all;
  }

  private static List<Batch> divide(Batch batch, CallError error, Completions completions) {
    List<Event> events = BatchCodec.decode(batch.encoded(), BatchLimits.defaults());
    if (error.is(ErrorReason.ERROR_REASON_EVENT_TOO_LARGE)
        || events.stream().allMatch(Event::hasKey)) {
      return batch.split(events, i -> i < events.size() / 2);
    }
    List<Batch> parts = batch.split(events, i -> !events.get(i).hasKey());
    completions.failed(
        parts.get(0),
        error.toException(
            error.kind(), "the event has no key, and the topic is compacted", List.of()));
    return parts.subList(1, parts.size());
  }
}
