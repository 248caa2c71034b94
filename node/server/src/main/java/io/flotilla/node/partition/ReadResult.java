package io.flotilla.node.partition;

import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of a read.
 *
 * @param batches stored batches in order; the first may start before the requested offset
 * @param nextOffset the offset for the next read
 * @param highWatermark the first offset not yet readable here; logStartOffset ≤ highWatermark
 * @param logStartOffset the first offset kept
 */
public record ReadResult(
    List<StoredBatch> batches, long nextOffset, long highWatermark, long logStartOffset) {

  /**
   * Undoes the leader's compression, for a reader without that codec. Keeps the batches that then
   * fit into the bytes, and at least one.
   */
  public ReadResult asSent(int bytesMax) {
    List<StoredBatch> sent = new ArrayList<>();
    long bytes = 0;
    for (StoredBatch stored : batches) {
      EventBatch batch = stored.getBatch();
      bytes += stored.getSerializedSize();
      if (batch.getCompressedByLeader()) {
        bytes += batch.getUncompressedBytes() - batch.getPayload().size();
      }
      if (bytes > bytesMax && !sent.isEmpty()) {
        long next = BatchOffsets.next(sent.get(sent.size() - 1));
        return new ReadResult(sent, next, highWatermark, logStartOffset);
      }
      sent.add(stored.toBuilder().setBatch(BatchCodec.asSent(batch)).build());
    }
    return new ReadResult(sent, nextOffset, highWatermark, logStartOffset);
  }
}
