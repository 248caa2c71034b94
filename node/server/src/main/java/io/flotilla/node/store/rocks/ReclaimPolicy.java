package io.flotilla.node.store.rocks;

import java.io.IOException;
import java.nio.file.FileStore;
import java.util.concurrent.TimeUnit;

/**
 * Decides when files are rewritten to free the space of deleted rows. Doing so at once would keep
 * the disk busy, and never doing so would fill it. So the less space is free, the less garbage is
 * tolerated, down to a minimum when a tenth of the disk is free. Pure.
 *
 * @param freeBytes with the space that others free when it is needed
 */
record ReclaimPolicy(long freeBytes, long diskBytes) {
  /** Above a half, so that a rewrite frees more than it writes while there is room. */
  private static final double SHARE_MAX = 0.55;

  private static final double SHARE_MIN = 1 / 32.0;

  /** The average rate at which keys are rewritten for little garbage. */
  private static final long KEY_BYTES_A_SECOND = 1 << 20;

  /** Garbage of this many times the size of the keys never waits. */
  private static final int KEYS_TIMES = 16;

  static ReclaimPolicy of(FileStore disk, RocksSettings settings) throws IOException {
    return new ReclaimPolicy(
        disk.getUsableSpace() + settings.reclaimableBytes().getAsLong(), disk.getTotalSpace());
  }

  private long spareBytes() {
    return Math.max(0, freeBytes - diskBytes / 10);
  }

  /** Whether less than a fifth of the disk is free. */
  boolean isShort() {
    return freeBytes < diskBytes / 5;
  }

  /**
   * A blob file is rewritten if this share of it is garbage: 55 % while 32 % of the disk are free,
   * a quarter at 20 %, and 1/32 at 11 %.
   */
  double garbageShare() {
    return Math.max(SHARE_MIN, Math.min(SHARE_MAX, 2.5 * spareBytes() / Math.max(1, diskBytes)));
  }

  /** The pause after rewriting blobs for a time: as long again while there is room. */
  long pauseAfterBlobs(long nanos) {
    return (long) (nanos * garbageShare() / SHARE_MAX);
  }

  /** How long garbage waits after this many bytes of keys were rewritten, unless it is urgent. */
  static long nanosAfterKeys(long keyBytes) {
    return TimeUnit.SECONDS.toNanos(keyBytes / KEY_BYTES_A_SECOND);
  }

  /** Whether garbage is worth rewriting keys for, even during that pause. */
  boolean isUrgent(long garbageBytes, long keyBytes) {
    return garbageBytes >= Math.min(KEYS_TIMES * keyBytes, spareBytes() / 4);
  }
}
