package io.flotilla.node.store;

/**
 * Statistics of a store, at one moment.
 *
 * @param stallMicros total time of write stalls since the store was opened
 * @param pendingCompactionBytes estimated bytes that compaction still has to rewrite
 * @param cacheBytes memory used by cached blocks and unflushed data
 * @param cacheSizeBytes the limit of that memory
 * @param tableBytes additional memory used by the indexes of open files
 * @param fileBytes total size of the files in use
 * @param garbageBytes the estimated part of that size which belongs to deleted events
 * @param jobs running flushes and compactions
 */
public record StoreStats(
    long stallMicros,
    long pendingCompactionBytes,
    long cacheBytes,
    long cacheSizeBytes,
    long tableBytes,
    long fileBytes,
    long garbageBytes,
    long jobs) {

  /** For a store that has no statistics. */
  public static final StoreStats NONE = new StoreStats(0, 0, 0, 0, 0, 0, 0, 0);
}
