package io.flotilla.node.store.rocks;

import io.flotilla.node.store.Table;
import io.flotilla.work.TaskThread;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reclaims the disk space of deleted ranges. It compacts them, so that RocksDB deletes the blob
 * files that hold nothing else. {@link BlobCollector} frees the others. One thread of its own,
 * which looks every few seconds. Asking never blocks.
 *
 * <p>Files are not dropped by their range, though RocksDB could: it would not count the blobs that
 * they name as garbage, and blob files shared with other partitions would stay for ever.
 *
 * <p>A compaction writes all keys of the files that the range touches. So a range waits until what
 * was deleted there is worth it: a log that is trimmed bit by bit would else cost more than it
 * gives.
 */
final class RocksReclaim {

  private static final Logger LOG = LoggerFactory.getLogger(RocksReclaim.class);

  private static final Duration LOOK_EVERY = Duration.ofSeconds(5);

  /** Less than this, in ranges that have files in common, waits for more. */
  private static final long BYTES_MIN = 16 << 20;

  /** Keys are written anew for a range while they are at most so many times what it frees. */
  private static final long COST_MAX = 4;

  /** A table with so many files that are smaller than that on average has them merged. */
  private static final int FILES_MIN = 32;

  private static final long SMALL_FILE = 256 << 10;

  /** Ranges that wait; beyond, the ranges of a table become one that holds them all. */
  private static final int WAITING_MAX = 1024;

  private static final class Range {
    final Table table;
    final byte[] from;
    final byte[] to;
    final long bytes;

    Range(Table table, byte[] from, byte[] to, long bytes) {
      this.table = table;
      this.from = from;
      this.to = to;
      this.bytes = bytes;
    }

    /** Holds both, and what is between them. */
    Range and(Range other) {
      long sum = bytes + other.bytes;
      return new Range(
          table,
          Arrays.compareUnsigned(from, other.from) < 0 ? from : other.from,
          Arrays.compareUnsigned(to, other.to) > 0 ? to : other.to,
          sum < 0 ? Long.MAX_VALUE : sum);
    }

    boolean touches(LiveFileMetaData file) {
      return Arrays.compareUnsigned(file.largestKey(), from) >= 0
          && Arrays.compareUnsigned(file.smallestKey(), to) < 0;
    }
  }

  private final RocksDB database;
  private final Function<Table, ColumnFamilyHandle> handles;
  private final ReferenceCount uses;
  private final CompactRangeOptions options;
  private final CompactRangeOptions everything;
  private final BlobCollector blobs;
  private final List<Range> waiting = new ArrayList<>(); // guarded by itself
  private final TaskThread thread =
      new TaskThread("flotilla-reclaim", "could not reclaim the space of deleted rows");
  private boolean begun;
  private boolean more; // blob files to collect
  private volatile boolean closed;

  /**
   * @param noWrites while it is held, nobody else writes rows
   */
  RocksReclaim(
      RocksDB database,
      Function<Table, ColumnFamilyHandle> handles,
      Path directory,
      ReferenceCount uses,
      Lock noWrites,
      WriteOptions write) {
    this.database = database;
    this.handles = handles;
    this.uses = uses;
    this.options =
        new CompactRangeOptions()
            // Other compactions go on beside it, and writers are not held up for it.
            .setExclusiveManualCompaction(false)
            .setAllowWriteStall(false);
    this.everything =
        new CompactRangeOptions()
            .setExclusiveManualCompaction(false)
            .setAllowWriteStall(false)
            // Also the files that a compaction would leave where they are.
            .setBottommostLevelCompaction(
                CompactRangeOptions.BottommostLevelCompaction.kForceOptimized);
    this.blobs =
        new BlobCollector(
            database,
            handles.apply(Table.EVENTS),
            directory,
            noWrites,
            write,
            options,
            () -> closed);
    thread.repeat(LOOK_EVERY, LOOK_EVERY, this::look);
  }

  void ask(Table table, byte[] from, byte[] to, long bytes) {
    Range range = new Range(table, from.clone(), to.clone(), bytes);
    synchronized (waiting) {
      if (closed) {
        return;
      }
      waiting.add(range);
      if (waiting.size() > WAITING_MAX) {
        List<Range> merged = List.copyOf(merged(waiting, (one, next) -> true));
        waiting.clear();
        waiting.addAll(merged);
      }
    }
  }

  private void look() {
    if (!begun) {
      begun = true;
      unlessClosed(this::askForWhatTheLastProcessLeft);
    }
    do {
      more = false;
      unlessClosed(this::compactWhatIsDue); // Also what was deleted during a step: it frees most.
      unlessClosed(this::collect);
    } while (more && !closed);
  }

  private void compactWhatIsDue() {
    List<Range> ranges;
    synchronized (waiting) {
      ranges = List.copyOf(waiting);
      waiting.clear();
    }
    List<Range> due = due(ranges);
    due.forEach(this::compact);
    if (!due.isEmpty()) {
      for (Table table : Table.values()) {
        mergeSmallFiles(table);
      }
    }
  }

  private void askForWhatTheLastProcessLeft() {
    for (LiveFileMetaData file : files(Table.EVENTS)) {
      if (file.numDeletions() > 0) {
        ask(Table.EVENTS, file.smallestKey(), file.largestKey(), Long.MAX_VALUE);
      }
    }
  }

  /** Those that are worth it now; the others wait on. */
  private List<Range> due(List<Range> ranges) {
    List<Range> due = new ArrayList<>();
    for (Table table : Table.values()) {
      List<Range> here = ranges.stream().filter(range -> range.table == table).toList();
      List<LiveFileMetaData> files = here.isEmpty() ? List.of() : files(table);
      // Ranges that have a file in common are compacted in one go.
      for (Range range :
          merged(here, (one, next) -> files.stream().noneMatch(f -> between(one, f, next)))) {
        long cost = files.stream().filter(range::touches).mapToLong(LiveFileMetaData::size).sum();
        if (range.bytes >= BYTES_MIN && cost / COST_MAX <= range.bytes) {
          due.add(range);
        } else {
          ask(table, range.from, range.to, range.bytes);
        }
      }
    }
    return due;
  }

  private static boolean between(Range one, LiveFileMetaData file, Range next) {
    return Arrays.compareUnsigned(file.smallestKey(), one.to) >= 0
        && Arrays.compareUnsigned(file.largestKey(), next.from) < 0;
  }

  /** Neighbours become one where the test says so. */
  private static List<Range> merged(List<Range> ranges, BiPredicate<Range, Range> together) {
    ArrayDeque<Range> merged = new ArrayDeque<>();
    ranges.stream()
        .sorted(
            Comparator.comparing((Range range) -> range.table)
                .thenComparing(range -> range.from, Arrays::compareUnsigned))
        .forEach(
            next -> {
              Range last = merged.peekLast();
              if (last != null && last.table == next.table && together.test(last, next)) {
                merged.removeLast();
                merged.add(last.and(next));
              } else {
                merged.add(next);
              }
            });
    return List.copyOf(merged);
  }

  private List<LiveFileMetaData> files(Table table) {
    try {
      byte[] name = handles.apply(table).getName();
      return database.getLiveFilesMetaData().stream()
          .filter(file -> Arrays.equals(file.columnFamilyName(), name))
          .toList();
    } catch (RocksDBException e) {
      throw RocksFault.ofRead("cannot list the files of " + table, e);
    }
  }

  private void unlessClosed(Runnable work) {
    if (closed) {
      return;
    }
    try (ReferenceCount.Use use = uses.begin()) {
      work.run();
    } catch (RuntimeException e) {
      if (closed) {
        LOG.debug("the store was closed before its space was reclaimed", e);
      } else {
        LOG.error("could not reclaim the space of deleted rows", e);
      }
    }
  }

  private void compact(Range range) {
    long started = System.nanoTime();
    try {
      database.compactRange(handles.apply(range.table), range.from, range.to, options);
      LOG.info(
          "space reclaimed table={} ms={}", range.table, (System.nanoTime() - started) / 1_000_000);
    } catch (RocksDBException e) {
      failed(range.table, e);
    }
  }

  /**
   * Merges the files of tables that have many small ones. Files of topics that came and went do not
   * overlap, so RocksDB moves them down level by level and never merges them: without this each
   * such topic would leave a file in each table for ever.
   */
  private void mergeSmallFiles(Table table) {
    List<LiveFileMetaData> files = files(table);
    try {
      long bytes = files.stream().mapToLong(LiveFileMetaData::size).sum();
      if (files.size() < FILES_MIN || bytes / files.size() >= SMALL_FILE) {
        return;
      }
      database.compactRange(handles.apply(table), null, null, everything);
      LOG.info("small files merged table={} files={} bytes={}", table, files.size(), bytes);
    } catch (RocksDBException e) {
      failed(table, e);
    }
  }

  private void collect() {
    try {
      more = blobs.step();
    } catch (RocksDBException e) {
      failed(Table.EVENTS, e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void failed(Table table, RocksDBException e) {
    Status status = e.getStatus();
    boolean cancelled = closed && status != null && status.getCode() == Status.Code.Incomplete;
    if (!cancelled) {
      LOG.error("could not reclaim the space of deleted rows table={}", table, e);
    }
  }

  /** Ends the compaction in progress. Nothing is lost by it: deleted rows stay deleted. */
  void close() {
    synchronized (waiting) {
      if (closed) {
        return;
      }
      closed = true;
      waiting.clear();
    }
    options.setCanceled(true);
    everything.setCanceled(true);
    thread.finish();
  }

  /** After the database: its thread may have used them until then. */
  void release() {
    options.close();
    everything.close();
  }
}
