package io.flotilla.client.internal.publish;

import io.flotilla.proto.types.v1.EventBatch;

/**
 * Estimates how many bytes of events fit into a batch, whose limit counts compressed bytes. It uses
 * the compression ratio of the partition's latest batches. While earlier batches wait to be sent,
 * it allows larger batches. Thread-safe.
 */
final class BatchSizeEstimator {

  /** An uncompressed batch is at most this many times its limit, as readers hold it in memory. */
  private static final int RATIO_MAX = 4;

  /** Uncompressed bytes per compressed byte. If two threads set it concurrently, one wins. */
  private volatile double ratio = 1;

  /**
   * The size of a batch before compression, in bytes.
   *
   * @param limit the target size of a batch when it is sent
   * @param most the largest size that a server accepts; a batch must fit even if incompressible
   * @param backlog whether earlier batches wait to be sent. A larger batch then adds no delay, and
   *     costs the nodes less per event
   */
  int bytes(int limit, int most, boolean backlog) {
    return (int) Math.min(most, limit * (backlog ? RATIO_MAX : ratio));
  }

  /** Adopts a worse ratio immediately and moves halfway to a better one. Ignores small batches. */
  void compressed(EventBatch batch, int limit) {
    double before = batch.getUncompressedBytes();
    if (before >= limit / 2.0) {
      double latest = Math.min(RATIO_MAX, before / batch.getPayload().size());
      double earlier = ratio;
      ratio = latest < earlier ? latest : (earlier + latest) / 2;
    }
  }
}
