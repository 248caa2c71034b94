package io.flotilla.node.store.rocks;

/**
 * The size of new blob files, which follows the size of the store. A flush writes rows in key
 * order, so a small file mostly holds one partition and is deleted with it. That returns space on a
 * small, full disk. But RocksDB walks all blob files at each flush and compaction, so a large store
 * needs large files. No file is larger than its flush. Pure.
 */
public final class BlobFileSize {
  private static final long MIN = 4 << 20;
  private static final long MAX = 256 << 20;

  /** A file has at most one part in this many of the store. */
  private static final int PARTS = 1024;

  private BlobFileSize() {}

  /** A power of two, so that it rarely changes. */
  public static long of(long storeBytes) {
    return Math.clamp(Long.highestOneBit(storeBytes / PARTS), MIN, MAX);
  }
}
