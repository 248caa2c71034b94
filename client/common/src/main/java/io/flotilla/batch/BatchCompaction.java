package io.flotilla.batch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.EventList;
import io.flotilla.proto.types.v1.StoredBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Removes events from a stored batch, for compaction. The remaining events keep their bytes, their
 * order and their offsets. Pure: removing the same events from the same batch gives the same
 * content on every node. Two versions of a compression library may still compress it differently;
 * see {@link #content}.
 */
public final class BatchCompaction {

  private BatchCompaction() {}

  /**
   * Returns the batch without the removed events; null if none is left.
   *
   * @param removed whether the event at an offset is removed
   */
  public static @Nullable StoredBatch without(
      StoredBatch stored, LongPredicate removed, BatchLimits limits) {
    EventBatch batch = stored.getBatch();
    if (KafkaBatch.isIn(batch)) {
      return withoutRecords(stored, removed);
    }
    EncodedEvents events =
        new EncodedEvents(BatchCodec.checkedPayload(batch, limits), batch.getEventCount());
    byte[] plain = new byte[batch.getUncompressedBytes()];
    CodedOutputStream out = CodedOutputStream.newInstance(plain);
    List<Integer> deltas = new ArrayList<>();
    long maxTimestamp = 0;
    for (int i = 0; i < events.size(); i++) {
      long offset = BatchOffsets.of(stored, i);
      if (!removed.test(offset)) {
        deltas.add((int) (offset - stored.getBaseOffset()));
        maxTimestamp = Math.max(maxTimestamp, events.get(i).getTimestampUnixMs());
        write(events.bytes(i), out);
      }
    }
    return deltas.isEmpty()
        ? null
        : compacted(
            stored,
            deltas,
            BatchCodec.encode(
                    plain,
                    out.getTotalBytesWritten(),
                    deltas.size(),
                    maxTimestamp,
                    batch.getCompression())
                .toBuilder()
                .setCompressedByLeader(batch.getCompressedByLeader())
                .build());
  }

  /** What was compressed with any codec gets the leader's compression instead. */
  private static @Nullable StoredBatch withoutRecords(StoredBatch stored, LongPredicate removed) {
    EventBatch batch = stored.getBatch();
    BatchCodec.checkCrc(batch);
    long base = stored.getBaseOffset();
    List<Integer> deltas =
        IntStream.range(0, batch.getEventCount())
            .mapToLong(index -> BatchOffsets.of(stored, index))
            .filter(removed.negate())
            .mapToObj(offset -> (int) (offset - base))
            .toList();
    if (deltas.isEmpty()) {
      return null;
    }
    KafkaBatch records = KafkaBatch.in(batch);
    EventBatch rest = records.uncompressed(batch, delta -> removed.test(base + delta));
    boolean compressed = records.isCompressed() || batch.getCompressedByLeader();
    return compacted(stored, deltas, compressed ? BatchCodec.compressForStorage(rest) : rest);
  }

  private static StoredBatch compacted(StoredBatch stored, List<Integer> deltas, EventBatch rest) {
    return stored.toBuilder()
        .setBatch(LogAppendTime.keep(stored.getBatch(), rest))
        .setOffsetSpan((int) (BatchOffsets.next(stored) - stored.getBaseOffset()))
        .clearOffsetDeltas()
        .addAllOffsetDeltas(deltas)
        .build();
  }

  private static void write(ByteString slice, CodedOutputStream out) {
    try {
      out.writeBytes(EventList.EVENTS_FIELD_NUMBER, slice);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error on a memory buffer", e);
    }
  }

  /** Returns the batch uncompressed, so that replicas can compare content byte for byte. */
  public static StoredBatch content(StoredBatch stored) {
    EventBatch batch = stored.getBatch();
    return stored.toBuilder()
        .setBatch(
            batch.toBuilder()
                .setCompression(Compression.COMPRESSION_NONE)
                .setPayload(PayloadCompression.decompress(batch))
                .setCrc32C(0))
        .build();
  }
}
