package io.flotilla.node.store.rocks;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees blob files that hold garbage beside rows that stay: writes those rows again, whereupon
 * nothing refers to the file, and RocksDB deletes it. The worst files first, and at once only as
 * much as a quarter of what is free, so that it works on a disk that is full. RocksDB's own
 * collection can only go by the age of files, and would write nearly everything anew.
 *
 * <p>A file is worth it when a quarter of it is garbage, and a 32nd once the disk is short of
 * space. Confined to one thread. Writers wait for a piece of a MiB at most, and half of the time
 * none is written.
 */
final class BlobCollector {

  private static final Logger LOG = LoggerFactory.getLogger(BlobCollector.class);

  /** Less garbage than that, and than a 64th of all, is not worth asking for each file. */
  private static final long GARBAGE_MIN = 16 << 20;

  private static final int GARBAGE_SHARE_MIN = 64;

  private static final int SHARE = 4;
  private static final int SHARE_WHEN_SHORT = 32;

  /** With less than this part of the disk free, space is short. */
  private static final int SHORT = 5;

  /** Seconds; a snapshot that is older is there for long. */
  private static final int SNAPSHOT_OLD = 10;

  private static final int PIECE_BYTES = 1 << 20;
  private static final long STEP_BYTES_MAX = 1 << 30;

  private final RocksDB database;
  private final ColumnFamilyHandle table;
  private final Path directory;
  private final Lock noWrites;
  private final WriteOptions write;
  private final CompactRangeOptions compaction;
  private final BooleanSupplier closed;
  private boolean ended; // the last step did all that it began
  // What the last step began with: another one is no use if it left everything as it was.
  private long garbageThen;
  private int shareThen;

  /**
   * @param noWrites while it is held, nobody else writes rows
   */
  BlobCollector(
      RocksDB database,
      ColumnFamilyHandle table,
      Path directory,
      Lock noWrites,
      WriteOptions write,
      CompactRangeOptions compaction,
      BooleanSupplier closed) {
    this.database = database;
    this.table = table;
    this.directory = directory;
    this.noWrites = noWrites;
    this.write = write;
    this.compaction = compaction;
    this.closed = closed;
  }

  /** Frees some files; says whether there may be more to do. */
  boolean step() throws RocksDBException, IOException {
    long oldestSnapshot = database.getLongProperty("rocksdb.oldest-snapshot-time");
    if (oldestSnapshot > 0 && System.currentTimeMillis() / 1_000 - oldestSnapshot > SNAPSHOT_OLD) {
      return false; // A replica is being copied: files stay until it has them.
    }
    long garbage = database.getLongProperty(table, "rocksdb.live-blob-file-garbage-size");
    long all = database.getLongProperty(table, "rocksdb.live-blob-file-size");
    FileStore disk = Files.getFileStore(directory);
    long free = disk.getUsableSpace();
    int share = free < disk.getTotalSpace() / SHORT ? SHARE_WHEN_SHORT : SHARE;
    if (garbage < Math.max(GARBAGE_MIN, all / GARBAGE_SHARE_MIN)
        || (garbage == garbageThen && share == shareThen)) {
      return false;
    }
    garbageThen = garbage;
    shareThen = share;
    if (!ended) {
      // Also one of the last process: it left rows in two files, of which one is garbage.
      database.compactRange(table, null, null, compaction);
      ended = true;
    }
    List<BlobFile> files = worst(share, Math.min(free / 4, STEP_BYTES_MAX));
    if (files.isEmpty()) {
      return false;
    }
    long started = System.nanoTime();
    Span span = new Span();
    ended = false;
    for (BlobFile file : files) {
      writeAgain(file, span);
    }
    if (span.first != null) {
      database.compactRange(table, span.first, span.last, compaction);
    }
    ended = true;
    LOG.info(
        "space reclaimed files={} garbage={} rewritten={} ms={}",
        files.size(),
        files.stream().mapToLong(BlobFile::garbage).sum(),
        files.stream().mapToLong(BlobFile::live).sum(),
        (System.nanoTime() - started) / 1_000_000);
    return true;
  }

  /** One file at least, if there is one, and more as long as there is room for their rows. */
  private List<BlobFile> worst(int share, long room) throws RocksDBException {
    List<BlobFile> chosen = new ArrayList<>();
    long bytes = 0;
    for (BlobFile file :
        BlobFile.parse(database.getProperty(table, BlobFile.PROPERTY)).stream()
            .filter(file -> file.garbage() * share >= file.bytes())
            .sorted(Comparator.comparingDouble(file -> (double) file.live() / file.bytes()))
            .toList()) {
      bytes += file.live();
      if (bytes > room && !chosen.isEmpty()) {
        return chosen;
      }
      chosen.add(file);
    }
    return chosen;
  }

  private void writeAgain(BlobFile file, Span span) throws RocksDBException, IOException {
    try (BlobFile.Reader reader = file.open(directory)) {
      while (reader.hasNext() && !closed.getAsBoolean()) {
        List<BlobFile.Row> piece = new ArrayList<>();
        for (long bytes = 0; bytes < PIECE_BYTES && reader.hasNext(); ) {
          BlobFile.Row row = reader.next();
          bytes += row.value.length;
          piece.add(row);
        }
        long started = System.nanoTime();
        writeAgain(piece, span);
        LockSupport.parkNanos(System.nanoTime() - started);
      }
    } catch (NoSuchFileException e) {
      LOG.debug("blob file was already deleted", e);
    }
  }

  /** Only rows that are still as they were: others were deleted, or lie in another file. */
  private void writeAgain(List<BlobFile.Row> piece, Span span) throws RocksDBException {
    noWrites.lock();
    try (WriteBatch rows = new WriteBatch()) {
      for (BlobFile.Row row : piece) {
        if (Arrays.equals(database.get(table, row.key), row.value)) {
          rows.put(table, row.key, row.value);
          span.add(row.key);
        }
      }
      database.write(write, rows);
    } finally {
      noWrites.unlock();
    }
  }

  /** From the first key that was written to behind the last. */
  private static final class Span {
    byte @Nullable [] first;
    byte @Nullable [] last;

    void add(byte[] key) {
      if (first == null || Arrays.compareUnsigned(key, first) < 0) {
        first = key;
      }
      if (last == null || Arrays.compareUnsigned(key, last) > 0) {
        last = key;
      }
    }
  }
}
