package io.flotilla.batch;

import com.google.protobuf.ByteString;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.EventList;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.List;

/** Checks and splits stored batches that come from outside the cluster. Pure. */
public final class StoredBatches {

  private static final BatchLimits LIMITS = BatchLimits.defaults();

  /** Covers an event's offset delta, and its framing. */
  private static final int EVENT_OVERHEAD_BYTES = 12;

  private StoredBatches() {}

  /**
   * Whether a log can have stored the batch. Anybody can compute a checksum, and compaction relies
   * on the sizes and offsets when it applies an entry.
   */
  public static boolean isSound(StoredBatch stored) {
    EventBatch batch = stored.getBatch();
    int count = batch.getEventCount();
    long span = BatchOffsets.next(stored) - stored.getBaseOffset();
    return BatchCodec.crcMatches(batch)
        && isWithin(count, 1, span)
        && span <= KafkaBatch.RECORDS_MAX
        && isWithin(batch.getUncompressedBytes(), 1, LIMITS.uncompressedBytesMax())
        && isWithin(stored.getAppendTimeUnixMs(), 0, BatchLimits.TIMESTAMP_MS_MAX)
        && hasOffsetsWithin(stored, span)
        && (!KafkaBatch.isIn(batch) || hasItsRecords(stored));
  }

  private static boolean isWithin(long value, long min, long max) {
    return value >= min && value <= max;
  }

  private static boolean hasOffsetsWithin(StoredBatch stored, long span) {
    int last = -1;
    for (int delta : stored.getOffsetDeltasList()) {
      if (delta <= last) {
        return false;
      }
      last = delta;
    }
    return last < 0
        || (last < span && stored.getOffsetDeltasCount() == stored.getBatch().getEventCount());
  }

  private static boolean hasItsRecords(StoredBatch stored) {
    EventBatch batch = stored.getBatch();
    if (batch.getUncompressedBytes() <= KafkaBatch.HEADER_BYTES) {
      return false;
    }
    try {
      RecordCursor record = KafkaBatch.in(batch).open(batch);
      for (int i = 0; i < batch.getEventCount(); i++) {
        if (!record.next() || record.offsetDelta != delta(stored, i)) {
          return false;
        }
      }
      return KafkaBatch.HEADER_BYTES + record.end == batch.getUncompressedBytes() && !record.next();
    } catch (BadBatchException unreadable) {
      return false;
    }
  }

  private static int delta(StoredBatch stored, int index) {
    return (int) (BatchOffsets.of(stored, index) - stored.getBaseOffset());
  }

  /**
   * Splits a sound batch into consecutive ones with the same events and offsets. Compaction can
   * make a batch many times larger than it was when it was published.
   *
   * @param bytesMax about the size of a part's events before compression, unless it has only one
   */
  public static List<StoredBatch> split(StoredBatch stored, int bytesMax) {
    EventBatch batch = stored.getBatch();
    KafkaBatch kafka = KafkaBatch.isIn(batch) ? KafkaBatch.in(batch) : null;
    List<ByteString> events = kafka != null ? kafka.recordBytes(batch) : eventBytes(batch);
    int span = (int) (BatchOffsets.next(stored) - stored.getBaseOffset());
    List<StoredBatch> parts = new ArrayList<>();
    for (int first = 0, end = 0; first < events.size(); first = end) {
      int from = first == 0 ? 0 : delta(stored, first);
      StoredBatch.Builder part = stored.toBuilder().clearOffsetDeltas();
      long bytes = 0;
      do {
        bytes += events.get(end).size() + EVENT_OVERHEAD_BYTES;
        part.addOffsetDeltas(delta(stored, end++) - from);
      } while (end < events.size() && bytes + events.get(end).size() <= bytesMax);
      part.setBaseOffset(stored.getBaseOffset() + from)
          .setOffsetSpan((end < events.size() ? delta(stored, end) : span) - from);
      ByteString some = ByteString.copyFrom(events.subList(first, end));
      EventBatch plain =
          kafka != null
              ? kafka.part(batch, some, from, part.getOffsetSpan())
              : part(some, end - first);
      parts.add(
          part.setBatch(BatchCodec.compressForStorage(LogAppendTime.keep(batch, plain))).build());
    }
    return parts;
  }

  /** Each event as an EventList of its own, so that several in a row are a payload. */
  private static List<ByteString> eventBytes(EventBatch batch) {
    EncodedEvents events =
        new EncodedEvents(BatchCodec.checkedPayload(batch, LIMITS), batch.getEventCount());
    return events.stream()
        .map(event -> EventList.newBuilder().addEvents(event).build().toByteString())
        .toList();
  }

  private static EventBatch part(ByteString events, int count) {
    long maxTimestampMs =
        new EncodedEvents(events, count)
            .stream().mapToLong(Event::getTimestampUnixMs).max().orElseThrow();
    return BatchCodec.encode(
        events.toByteArray(), events.size(), count, maxTimestampMs, Compression.COMPRESSION_NONE);
  }
}
