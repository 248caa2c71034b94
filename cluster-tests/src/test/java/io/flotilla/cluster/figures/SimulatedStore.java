package io.flotilla.cluster.figures;

import io.flotilla.cluster.harness.Await;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.rocks.BlobFileSize;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ConfigOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.OptionsUtil;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Gives the store of a stopped node as many blob files and keys as it would have with terabytes of
 * events, from values of one byte. The keys lie between those of a topic's partitions, so that
 * compactions meet them as they would meet old events. The node never reads them.
 *
 * @param bytes the size that is simulated
 */
record SimulatedStore(long bytes) {
  private static final long BATCH_BYTES = 128 << 10;
  private static final int EVENTS_PER_BATCH = 128;
  private static final int BATCHES_PER_MARK = 8;
  private static final int BATCHES_PER_TIME_BLOCK = 2;

  /** The default of raft.checkpoint-bytes. A busy node flushes this much at a time. */
  private static final long FLUSH_BYTES = 64 << 20;

  /** A value of one byte with its key and header. */
  private static final int BLOB_ROW_BYTES = 49;

  private static final int BATCHES_PER_WRITE = 4_096;
  private static final int WRITES_PER_FLUSH = 96;

  long batches() {
    return bytes / BATCH_BYTES;
  }

  /** The files of a store that has grown to this size, unless figures.blob-files is set. */
  long blobFiles() {
    long files = 0;
    for (long stored = 0;
        stored < bytes;
        stored += Math.min(FLUSH_BYTES, BlobFileSize.of(stored))) {
      files++;
    }
    return Long.getLong("figures.blob-files", files);
  }

  /** Opens the store with the node's own options, except for the sizes of blobs and their files. */
  void writeTo(Path store, int topicId, int partitions) throws RocksDBException {
    RocksDB.loadLibrary();
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (ConfigOptions config = new ConfigOptions();
        DBOptions options = new DBOptions()) {
      OptionsUtil.loadLatestOptions(config, store.toString(), options, families);
      for (ColumnFamilyDescriptor family : families) {
        family
            .getOptions()
            .setMinBlobSize(0)
            .setBlobFileSize(batches() / blobFiles() * BLOB_ROW_BYTES);
      }
      try (RocksDB database = RocksDB.open(options, store.toString(), families, handles)) {
        Map<String, ColumnFamilyHandle> tables = new HashMap<>();
        for (ColumnFamilyHandle handle : handles) {
          tables.put(new String(handle.getName(), StandardCharsets.UTF_8), handle);
        }
        fill(database, tables, topicId, partitions);
        Await.until("compactions have ended", Duration.ofMinutes(10), () -> isCompacted(database));
        handles.forEach(ColumnFamilyHandle::close);
      }
    }
  }

  private void fill(
      RocksDB database, Map<String, ColumnFamilyHandle> tables, int topicId, int partitions)
      throws RocksDBException {
    try (WriteOptions write = new WriteOptions().setDisableWAL(true);
        FlushOptions flush = new FlushOptions()) {
      long writes = batches() / BATCHES_PER_WRITE;
      for (long n = 0; n < writes; n++) {
        long prefix =
            KeyPrefix.first(new PartitionId(topicId, (int) (n % partitions))).next().number();
        long first = n / partitions * BATCHES_PER_WRITE;
        try (WriteBatch rows = new WriteBatch()) {
          for (long batch = first; batch < first + BATCHES_PER_WRITE; batch++) {
            byte[] key = Keys.of(prefix, batch * EVENTS_PER_BATCH);
            rows.put(tables.get("events"), key, new byte[1]);
            if (batch % BATCHES_PER_MARK == 0) {
              rows.put(tables.get("marks"), key, Keys.of(batch * BATCH_BYTES, batch));
            }
            if (batch % BATCHES_PER_TIME_BLOCK == 0) {
              rows.put(
                  tables.get("times"),
                  Keys.of(prefix, 1, batch / BATCHES_PER_TIME_BLOCK),
                  Keys.of(batch));
            }
          }
          database.write(write, rows);
        }
        if ((n + 1) % WRITES_PER_FLUSH == 0 || n == writes - 1) {
          database.flush(flush, List.copyOf(tables.values()));
        }
      }
    }
  }

  private static boolean isCompacted(RocksDB database) {
    try {
      return database.getAggregatedLongProperty("rocksdb.compaction-pending") == 0
          && database.getLongProperty("rocksdb.num-running-compactions") == 0;
    } catch (RocksDBException e) {
      throw new IllegalStateException(e);
    }
  }
}
