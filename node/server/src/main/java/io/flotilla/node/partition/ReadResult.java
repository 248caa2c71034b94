package io.flotilla.node.partition;

import io.flotilla.batch.BatchCodec;
import io.flotilla.node.model.LogBounds;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.List;

/**
 * The result of a read.
 *
 * @param batches stored batches in order; the first may start before the requested offset
 * @param nextOffset the offset for the next read
 * @param bounds those of the log at the time of the read
 * @param abortedUnixMs if the last batch was left out as aborted, its append time; otherwise 0
 */
public record ReadResult(
    List<StoredBatch> batches, long nextOffset, LogBounds bounds, long abortedUnixMs) {

  public ReadResult(List<StoredBatch> batches, long nextOffset, LogBounds bounds) {
    this(batches, nextOffset, bounds, 0);
  }

  /** Undoes the leader's compression, for a reader without that codec. */
  public ReadResult asSent() {
    List<StoredBatch> sent =
        batches.stream()
            .map(each -> each.toBuilder().setBatch(BatchCodec.asSent(each.getBatch())).build())
            .toList();
    return new ReadResult(sent, nextOffset, bounds);
  }
}
