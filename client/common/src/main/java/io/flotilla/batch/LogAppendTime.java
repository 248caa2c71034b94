package io.flotilla.batch;

import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.EventList;
import java.nio.ByteBuffer;

/**
 * Batches whose events have the time of their append as their timestamp. As in Kafka, only the
 * header has that time, so a replica need not decompress a batch to set it. Pure.
 */
public final class LogAppendTime {
  /** The most that a timestamp and an event's length can grow. */
  private static final int GROWTH_BYTES_MAX = 9;

  private LogAppendTime() {}

  /** Gives all events one timestamp. A batch that fails its checksum still fails it afterwards. */
  public static EventBatch set(EventBatch batch, long timeMs) {
    int damage = batch.getCrc32C() ^ BatchChecksum.of(batch);
    EventBatch.Builder set = batch.toBuilder().setLogAppendTime(true).setMaxTimestampUnixMs(timeMs);
    return set.setCrc32C(BatchChecksum.of(set) ^ damage).build();
  }

  /** Passes the time of a batch on to a batch with some of its events. */
  static EventBatch keep(EventBatch whole, EventBatch part) {
    return whole.getLogAppendTime() ? set(part, whole.getMaxTimestampUnixMs()) : part;
  }

  /** An event of the payload, with the timestamp that readers get. */
  static Event of(EventBatch batch, Event sent) {
    return batch.getLogAppendTime()
        ? sent.toBuilder().setTimestampUnixMs(batch.getMaxTimestampUnixMs()).build()
        : sent;
  }

  /**
   * Writes the time into each event of an event list, for readers that ignore the header. Leaves a
   * batch unchanged that would get too large for them.
   */
  public static EventBatch inEvents(EventBatch batch, BatchLimits limits) {
    int count = batch.getEventCount();
    ByteBuffer out = ByteBuffer.allocate(batch.getUncompressedBytes() + count * GROWTH_BYTES_MAX);
    for (Event event : BatchCodec.view(batch, limits)) {
      out.put(EventList.newBuilder().addEvents(event).build().toByteArray());
    }
    Compression asSent =
        batch.getCompressedByLeader() ? Compression.COMPRESSION_NONE : batch.getCompression();
    return out.position() > limits.uncompressedBytesMax()
        ? batch
        : BatchCodec.encode(
            out.array(), out.position(), count, batch.getMaxTimestampUnixMs(), asSent);
  }
}
