package io.flotilla.node.store.rocks;

import io.flotilla.node.store.StoreStats;
import java.util.Collection;
import java.util.Map;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Reads metrics from the properties that RocksDB always maintains. Reading a property takes a lock
 * for a few microseconds. RocksDB's statistics stay off, because they would slow every read and
 * write. Stateless.
 */
final class RocksStats {

  private static final String STALLS = "db.user_write_stall_micros";

  private RocksStats() {}

  static StoreStats read(
      RocksDB database,
      Collection<ColumnFamilyHandle> tables,
      Cache cache,
      long cacheSize,
      long deletedBytes)
      throws RocksDBException {
    Map<String, String> whole = database.getMapProperty("rocksdb.dbstats");
    long pending = 0;
    long indexes = 0;
    long files = 0;
    long garbage = deletedBytes;
    for (ColumnFamilyHandle table : tables) {
      pending += database.getLongProperty(table, "rocksdb.estimate-pending-compaction-bytes");
      indexes += database.getLongProperty(table, "rocksdb.estimate-table-readers-mem");
      files += database.getLongProperty(table, "rocksdb.live-sst-files-size");
      files += database.getLongProperty(table, "rocksdb.live-blob-file-size");
      garbage += database.getLongProperty(table, "rocksdb.live-blob-file-garbage-size");
    }
    return new StoreStats(
        Long.parseLong(whole.getOrDefault(STALLS, "0")),
        pending,
        cache.getUsage(),
        cacheSize,
        indexes,
        files,
        garbage,
        database.getLongProperty("rocksdb.num-running-flushes")
            + database.getLongProperty("rocksdb.num-running-compactions"));
  }
}
