package io.flotilla.node.broker.publish;

import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.v1.PublishBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * Prepares plain events for storage: adds missing timestamps, and encodes the events within the
 * limits. Stateless.
 */
final class Encoding {

  private Encoding() {}

  /** The events of a batch, encoded. */
  static EventBatch of(PublishBatch batch, BatchLimits limits) {
    return batch.hasEncoded()
        ? batch.getEncoded().toBuilder().clearCompressedByLeader().build()
        : encode(stamp(batch.getEvents().getEventsList(), Time.SYSTEM.unixMs()), limits);
  }

  /** Gives events without a timestamp the time at which they arrived at this node. */
  static List<Event> stamp(List<Event> events, long nowMs) {
    List<Event> stamped = new ArrayList<>(events.size());
    for (Event event : events) {
      stamped.add(
          event.hasTimestampUnixMs() ? event : event.toBuilder().setTimestampUnixMs(nowMs).build());
    }
    return stamped;
  }

  /** Encodes the events. Fails with EVENT_TOO_LARGE if they do not fit into one batch. */
  static EventBatch encode(List<Event> stamped, BatchLimits limits) {
    EventBatch batch = BatchCodec.encode(stamped, Compression.COMPRESSION_NONE);
    if (batch.getPayload().size() > limits.batchBytesMax()) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_EVENT_TOO_LARGE,
          "the events of one partition take "
              + batch.getPayload().size()
              + " bytes, at most "
              + limits.batchBytesMax()
              + " are allowed");
    }
    return batch;
  }
}
