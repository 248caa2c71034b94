package io.flotilla.node.core.log;

import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;

/**
 * Reads consecutive batches, each checked here and not by the store, which is slow at it. Where one
 * is missing or damaged, the store checks the rest. What is missing then, and was not compacted
 * away, is damage, too. Confined to one thread; used once.
 */
final class BatchRangeReader {

  private final View view;
  private final LogPlace place;
  private final int maxBytes;
  private final LongUnaryOperator mayLackBelow;
  private final List<StoredBatch> batches = new ArrayList<>();
  private long next;
  private long bytes;
  private int lastBytes;

  /**
   * @param from the batch that holds this offset is the first
   * @param maxBytes stored bytes of all together; the first one is read even if it is larger
   * @param mayLackBelow asked about an offset that no batch holds: below the answer that may be, as
   *     after compaction; may throw
   */
  BatchRangeReader(
      View view, LogPlace place, long from, int maxBytes, LongUnaryOperator mayLackBelow) {
    this.view = view;
    this.place = place;
    this.next = from;
    this.maxBytes = maxBytes;
    this.mayLackBelow = mayLackBelow;
  }

  /** The batches that begin before an end. */
  List<StoredBatch> read(long end) {
    if (!addUnchecked(end)) {
      addChecked(end);
    }
    return batches;
  }

  /** False when the next batch is not there, or not whole. */
  private boolean addUnchecked(long end) {
    try (View.Cursor rows = view.scanUnchecked(Table.EVENTS, key(next), key(end))) {
      while (next < end && hasRoom()) {
        if (!rows.next() || Keys.number(rows.key(), 1) != next) {
          return false;
        }
        add(next, rows.value());
      }
      return true;
    } catch (RuntimeException damaged) {
      return false; // In whatever way the store fails over bytes that it has not checked.
    }
  }

  private void addChecked(long end) {
    try (View.Cursor rows = view.scan(Table.EVENTS, key(next), key(end))) {
      boolean more = rows.next();
      if (!more || Keys.number(rows.key(), 1) > next) {
        addAround();
      }
      while (next < end && hasRoom()) {
        long offset = more ? Keys.number(rows.key(), 1) : end;
        if ((offset > next && !mayLack(offset)) || !more) {
          return;
        }
        add(offset, rows.value());
        more = hasRoom() && rows.next();
      }
    }
  }

  /** Whether what lies before a batch was compacted away. If not, the piece ends here. */
  private boolean mayLack(long offset) {
    if (offset <= mayLackBelow.applyAsLong(next)) {
      return true;
    }
    if (batches.isEmpty()) {
      throw BatchRows.corrupt("no batch of " + place.partition() + " holds offset " + next);
    }
    return false;
  }

  /** Adds the batch that begins before the first offset, if it holds it. */
  private void addAround() {
    if (!batches.isEmpty()) {
      return;
    }
    try (View.Cursor rows = view.scanBackward(Table.EVENTS, key(0), key(next))) {
      if (rows.next()) {
        long offset = Keys.number(rows.key(), 1);
        byte[] row = rows.value();
        if (BatchOffsets.next(BatchRows.checked(place.partition(), offset, row)) > next) {
          add(offset, row);
        }
      }
    }
  }

  /** Whether another batch fits, if it is like the last one: moving to a row reads all of it. */
  private boolean hasRoom() {
    return batches.isEmpty() || bytes + lastBytes <= maxBytes;
  }

  private void add(long offset, byte[] row) {
    if (batches.isEmpty() || bytes + row.length <= maxBytes) {
      StoredBatch batch = BatchRows.checked(place.partition(), offset, row);
      batches.add(batch);
      next = BatchOffsets.next(batch);
    }
    lastBytes = row.length;
    bytes += lastBytes;
  }

  private byte[] key(long offset) {
    return Keys.of(place.number(), offset);
  }
}
