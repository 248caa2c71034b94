package io.flotilla.client.internal.publish;

import io.flotilla.proto.types.v1.EventBatch;

/**
 * Estimates how many bytes of events fit into a batch, whose limit counts compressed bytes. It uses
 * the compression ratio of the partition's latest batches. Under a backlog batches are larger.
 * Thread-safe.
 */
final class BatchSizeEstimator {

  /** Before compression a batch has this many times its limit at most: readers hold it open. */
  private static final int RATIO_MAX = 4;

  /** Bytes before compression for a byte after it. When two threads set it at once, one wins. */
  private volatile double ratio = 1;

  /**
   * Bytes before compression.
   *
   * @param limit the bytes that a batch should have when it is sent
   * @param most the bytes that a server accepts: a batch fits even if it cannot be compressed
   * @param backlog earlier batches wait to be sent. Then a larger one delays nothing, and costs the
   *     nodes less for each event
   */
  int bytes(int limit, int most, boolean backlog) {
    return (int) Math.min(most, limit * (backlog ? RATIO_MAX : ratio));
  }

  /** Follows a worse ratio at once and a better one by half. Small batches tell little. */
  void compressed(EventBatch batch, int limit) {
    double before = batch.getUncompressedBytes();
    if (before >= limit / 2.0) {
      double latest = Math.min(RATIO_MAX, before / batch.getPayload().size());
      double earlier = ratio;
      ratio = latest < earlier ? latest : (earlier + latest) / 2;
    }
  }
}
