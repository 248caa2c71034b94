package io.flotilla.node.broker.read;

import io.flotilla.node.broker.request.CallAccount;
import io.flotilla.node.budget.Pool;

/**
 * The bytes that the response to a Kafka fetch has, and may still take. While the caller holds much
 * memory, responses are small, and a large batch is sent only when the fetch has waited its time.
 * Confined to the fetch's serial executor.
 */
final class RecordSpace {

  /** The most that a response takes, unless its first batch is larger. */
  static final int BYTES_MAX = 4 << 20;

  private static final int SMALL_BYTES = 64 << 10;

  private final CallAccount charged;
  private final int askedBytes;
  private long bytes;
  private long left;
  private boolean allowsExcess;

  RecordSpace(CallAccount charged, int askedBytes) {
    this.charged = charged;
    this.askedBytes = Math.min(Math.max(1, askedBytes), BYTES_MAX);
  }

  /** Begins a pass over the partitions. */
  void renew(boolean timeIsUp) {
    boolean small = charged.holdsMost(Pool.BUFFERS) || charged.holdsMost(Pool.HEAP);
    left = Math.min(askedBytes, small ? SMALL_BYTES : BYTES_MAX) - bytes;
    allowsExcess = !small || timeIsUp;
  }

  long bytes() {
    return bytes;
  }

  int left() {
    return (int) Math.max(0, left);
  }

  /** Whether a partition should rather be first in the next response than get only a scrap. */
  boolean isNearlyFull(int wantedBytes) {
    return bytes > BYTES_MAX / 4 * 3 && left < wantedBytes;
  }

  /** Whether the next batch is taken whatever its size, so that the consumer advances (KIP-74). */
  boolean takesAny() {
    return bytes == 0 && allowsExcess;
  }

  /** Charges a batch, or throws THROTTLED. */
  void take(int batchBytes) {
    charged.reserve(batchBytes);
    bytes += batchBytes;
    left -= batchBytes;
  }

  /** Counts a batch that was read in vain. Otherwise one pass could read one of each partition. */
  void discard(int batchBytes) {
    left -= batchBytes;
  }
}
