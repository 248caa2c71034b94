package io.flotilla.node.store.rocks;

import io.flotilla.node.model.Time;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Garbage collection for blob files that hold both garbage and live rows. It rewrites the live
 * rows. Then nothing refers to the file, and RocksDB deletes it. Files with the largest share of
 * garbage come first. One step rewrites only up to a quarter of the free space, so it works on a
 * full disk. It may also rewrite one larger file, up to half of the free space. RocksDB's own
 * garbage collection selects files only by age, and would rewrite nearly everything.
 *
 * <p>A file is collected when a quarter of it is garbage, or 1/32 when disk space is low. Small
 * files are merged in the same way if there are very many: each flush makes one, however little it
 * has. This class also sets the {@link BlobFileSize}. Confined to one thread. It blocks writers
 * only while it rewrites one chunk of 1 MiB, and it pauses half of the time.
 */
final class BlobCollector {

  private static final Logger LOG = LoggerFactory.getLogger(BlobCollector.class);

  /**
   * Files are not inspected while garbage is below this size. While there is enough space, it must
   * also be 1/64 of all blob bytes.
   */
  private static final long GARBAGE_MIN = 16 << 20;

  private static final int GARBAGE_SHARE_MIN = 64;

  private static final int SHARE = 4;
  private static final int SHARE_WHEN_SHORT = 32;

  /** Disk space counts as low when less than 1/SHORT of it is free. */
  private static final int SHORT = 5;

  /** In seconds. An older snapshot counts as long-lived. */
  private static final int SNAPSHOT_OLD = 10;

  private static final int PIECE_BYTES = 1 << 20;

  /** A step rewrites up to this much, or 1/256 of a large store, since it compacts all keys. */
  private static final long STEP_BYTES = 1 << 30;

  private static final int STEP_SHARE = 256;

  /** After a step without a result, the garbage must change by this share of all blob bytes. */
  private static final int CHANGE_SHARE = 1024;

  /** Files are small below this size, and below a quarter of the size of new files. */
  private static final long SMALL_BYTES = 16 << 20;

  /** One merge takes this share of the allowed number of files. */
  private static final int MERGED_SHARE = 8;

  private static final long MERGE_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(15);

  private final RocksDB database;
  private final ColumnFamilyHandle table;
  private final Path directory;
  private final Lock noWrites;
  private final WriteOptions write;
  private final CompactRangeOptions compaction;
  private final int filesMax;
  private final LongSupplier reclaimableBytes;
  private final BooleanSupplier closed;
  private boolean ended; // whether the last step ran to completion
  // The state when the last step started. If it is unchanged, another step is useless.
  private long garbageThen;
  private int shareThen;
  private long freeThen;
  private boolean foundThen;

  private long fileBytes = BlobFileSize.of(0);
  private long nextMergeNanos = System.nanoTime();

  /**
   * @param noWrites a lock that excludes all other writers
   */
  BlobCollector(
      RocksDB database,
      ColumnFamilyHandle table,
      Path directory,
      Lock noWrites,
      WriteOptions write,
      CompactRangeOptions compaction,
      RocksSettings settings,
      BooleanSupplier closed) {
    this.filesMax = settings.blobFilesMax();
    this.reclaimableBytes = settings.reclaimableBytes();
    this.database = database;
    this.table = table;
    this.directory = directory;
    this.noWrites = noWrites;
    this.write = write;
    this.compaction = compaction;
    this.closed = closed;
  }

  /** Frees some blob files. Returns whether more work may remain. */
  boolean step() throws RocksDBException, IOException {
    long all = database.getLongProperty(table, "rocksdb.live-blob-file-size");
    long oldestSnapshot = database.getLongProperty("rocksdb.oldest-snapshot-time");
    // While a replica is being copied, its snapshot pins the files.
    boolean pinned =
        oldestSnapshot > 0 && Time.SYSTEM.unixMs() / 1_000 - oldestSnapshot > SNAPSHOT_OLD;
    boolean more = !pinned && collect(all);
    if (fileBytes != BlobFileSize.of(all)) {
      fileBytes = BlobFileSize.of(all);
      database.setOptions(
          table, MutableColumnFamilyOptions.builder().setBlobFileSize(fileBytes).build());
    }
    return more;
  }

  private boolean collect(long all) throws RocksDBException, IOException {
    FileStore disk = Files.getFileStore(directory);
    long free = disk.getUsableSpace();
    long room = Math.min(free / 4, Math.max(STEP_BYTES, all / STEP_SHARE));
    boolean isShort = free + reclaimableBytes.getAsLong() < disk.getTotalSpace() / SHORT;
    int share = isShort ? SHARE_WHEN_SHORT : SHARE;
    long garbage = database.getLongProperty(table, "rocksdb.live-blob-file-garbage-size");
    boolean changed = Math.abs(garbage - garbageThen) > (foundThen ? 0 : all / CHANGE_SHARE);
    if (garbage >= Math.max(GARBAGE_MIN, share == SHARE ? all / GARBAGE_SHARE_MIN : 0)
        && (changed || share != shareThen || free - free / 8 > freeThen)) {
      garbageThen = garbage;
      shareThen = share;
      freeThen = free;
      Stream<BlobFile> worst =
          files()
              .filter(file -> file.garbage() * share >= file.bytes() && file.live() <= free / 2)
              .sorted(Comparator.comparingDouble(file -> (double) file.live() / file.bytes()));
      foundThen = writeAgain(worst, room);
      if (foundThen) {
        return true;
      }
    }
    if (System.nanoTime() - nextMergeNanos >= 0
        && share == SHARE
        && database.getLongProperty(table, "rocksdb.num-blob-files") > filesMax) {
      nextMergeNanos = System.nanoTime() + MERGE_PAUSE_NANOS;
      long small = Math.min(SMALL_BYTES, BlobFileSize.of(all) / 4);
      List<BlobFile> smallest =
          files()
              .filter(file -> file.bytes() < small)
              .sorted(Comparator.comparingLong(BlobFile::bytes))
              .limit(filesMax / MERGED_SHARE)
              .toList();
      // A merge may compact all keys, so a few small files are not worth one.
      return smallest.size() == filesMax / MERGED_SHARE && writeAgain(smallest.stream(), room);
    }
    return false;
  }

  private Stream<BlobFile> files() throws RocksDBException {
    if (!ended) {
      // An interrupted step, even in an earlier run, left rows in two files. One copy is garbage.
      database.compactRange(table, null, null, compaction);
      ended = true;
    }
    return BlobFile.parse(database.getProperty(table, BlobFile.PROPERTY)).stream();
  }

  /** Rewrites the first files whose live rows fit in the room; at least one. False if none. */
  private boolean writeAgain(Stream<BlobFile> candidates, long room)
      throws RocksDBException, IOException {
    List<BlobFile> files = new ArrayList<>();
    long bytes = 0;
    for (BlobFile file : candidates.toList()) {
      bytes += file.live();
      if (bytes > room && !files.isEmpty()) {
        break;
      }
      files.add(file);
    }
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

  /** Rewrites only unchanged rows. The others were deleted, or are now in another file. */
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

  /** The range of rewritten keys, from the lowest to the highest. */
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
