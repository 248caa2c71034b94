package io.flotilla.node.store;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.flotilla.node.config.HeapShare;
import org.jspecify.annotations.Nullable;

/**
 * Keeps recently used rows in the heap, as objects. It may drop any row at any time, so only speed
 * may depend on it. Thread-safe.
 */
public final class RowCache<K, V> {
  private static final int ROWS_MAX = 1 << 16;

  private static final int SEGMENTS = 16;

  private final Cache<K, V> rows;

  /**
   * @param rowBytes the most heap that one key and its row take
   */
  public RowCache(int rowBytes) {
    long fitting = HeapShare.PRODUCER_CACHE.bytes() / rowBytes;
    rows =
        CacheBuilder.newBuilder()
            .concurrencyLevel(SEGMENTS)
            .maximumSize(Math.min(ROWS_MAX, fitting))
            .build();
  }

  public @Nullable V get(K key) {
    return rows.getIfPresent(key);
  }

  public void put(K key, V row) {
    rows.put(key, row);
  }

  public void remove(K key) {
    rows.invalidate(key);
  }
}
