package io.flotilla.node.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * The write batch of every store. It buffers writes in memory, on top of a view of the store, until
 * the store collects them with {@link #writeTo}. Confined to one thread. Holds no native memory.
 *
 * <p>Only the final state is kept. A range delete clears the rows written before it, and a row
 * written later overrides the range. So applying all ranges first and then all rows has the same
 * result as the calls in their original order.
 */
public final class OverlayBatch implements WriteBatch {

  /** The approximate overhead of a row, so that many tiny rows still count. */
  private static final int ROW_OVERHEAD_BYTES = 16;

  /** Receives a batch's contents: first all deleted ranges, then all rows. */
  public interface Sink {
    void deleteRange(Table table, byte[] from, byte[] to);

    void put(Table table, byte[] key, byte[] value);

    void delete(Table table, byte[] key);
  }

  private static final class Range {
    final byte[] from;
    final byte[] to;

    Range(byte[] from, byte[] to) {
      this.from = from;
      this.to = to;
    }

    boolean holds(byte[] key) {
      return Arrays.compareUnsigned(from, key) <= 0 && Arrays.compareUnsigned(key, to) < 0;
    }
  }

  /** The changes of one table. A row whose value is null is deleted. */
  private static final class Changes {
    final List<Range> ranges = new ArrayList<>();
    final TreeMap<byte[], byte @Nullable []> rows = new TreeMap<>(Arrays::compareUnsigned);

    boolean hides(byte[] key) {
      return rows.containsKey(key) || ranges.stream().anyMatch(range -> range.holds(key));
    }
  }

  private final View below;
  private final Map<Table, Changes> tables = new EnumMap<>(Table.class);
  private final Semaphore largeBatches;
  private long bytes;
  private boolean large;
  private boolean closed;

  public OverlayBatch(View below) {
    this(below, new Semaphore(1));
  }

  /**
   * @param largeBatches has a permit for each batch that {@link #mayGrowLarge} at the same time
   */
  public OverlayBatch(View below, Semaphore largeBatches) {
    this.below = below;
    this.largeBatches = largeBatches;
  }

  @Override
  public void mayGrowLarge() {
    if (!large) {
      largeBatches.acquireUninterruptibly();
      large = true;
    }
  }

  @Override
  public void put(Table table, byte[] key, byte[] value) {
    changes(table).rows.put(key, value);
    bytes += key.length + value.length + ROW_OVERHEAD_BYTES;
  }

  @Override
  public void delete(Table table, byte[] key) {
    changes(table).rows.put(key, null);
    bytes += key.length + ROW_OVERHEAD_BYTES;
  }

  @Override
  public void deleteRange(Table table, byte[] from, byte[] to) {
    if (Arrays.compareUnsigned(from, to) >= 0) {
      return;
    }
    Changes changes = changes(table);
    changes.rows.subMap(from, to).clear();
    changes.ranges.add(new Range(from, to));
    bytes += from.length + to.length + ROW_OVERHEAD_BYTES;
  }

  @Override
  public byte @Nullable [] get(Table table, byte[] key) {
    Changes changes = tables.get(table);
    if (changes == null || !changes.hides(key)) {
      return below.get(table, key);
    }
    byte[] value = changes.rows.get(key);
    return value == null ? null : value.clone();
  }

  @Override
  public Cursor scan(Table table, byte[] from, byte[] to) {
    return scan(table, from, to, false);
  }

  @Override
  public Cursor scanBackward(Table table, byte[] from, byte[] to) {
    return scan(table, from, to, true);
  }

  private Cursor scan(Table table, byte[] from, byte[] to, boolean backward) {
    Cursor rows = backward ? below.scanBackward(table, from, to) : below.scan(table, from, to);
    Changes changes = tables.get(table);
    if (changes == null || Arrays.compareUnsigned(from, to) >= 0) {
      return rows;
    }
    // Copy the changes, because writes continue while the cursor iterates.
    TreeMap<byte[], byte @Nullable []> over = new TreeMap<>(changes.rows.subMap(from, to));
    List<Range> ranges = List.copyOf(changes.ranges);
    return new MergedCursor(
        rows,
        backward ? over.descendingMap() : over,
        key -> over.containsKey(key) || ranges.stream().anyMatch(range -> range.holds(key)),
        backward);
  }

  /** Removes the keys that this batch writes or deletes in a table from a set. */
  public void removeChanged(Table table, NavigableSet<byte[]> keys) {
    Changes changes = tables.get(table);
    if (changes != null) {
      changes.ranges.forEach(range -> keys.subSet(range.from, range.to).clear());
      changes.rows.keySet().forEach(keys::remove);
    }
  }

  /** Passes all changes to the sink. */
  public void writeTo(Sink sink) {
    if (closed) {
      throw new IllegalStateException(
          "write batch is closed: it was already committed or discarded");
    }
    tables.forEach(
        (table, changes) -> {
          changes.ranges.forEach(range -> sink.deleteRange(table, range.from, range.to));
          changes.rows.forEach(
              (key, value) -> {
                if (value == null) {
                  sink.delete(table, key);
                } else {
                  sink.put(table, key, value);
                }
              });
        });
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public void close() {
    closed = true;
    tables.clear();
    if (large) {
      large = false;
      largeBatches.release();
    }
  }

  private Changes changes(Table table) {
    if (closed) {
      throw new IllegalStateException("write batch is closed");
    }
    return tables.computeIfAbsent(table, t -> new Changes());
  }
}
