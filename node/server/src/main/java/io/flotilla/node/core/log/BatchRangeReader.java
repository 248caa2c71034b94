package io.flotilla.node.core.log;

import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;

/**
 * Reads consecutive batches. Verifies their checksums itself, because the store's checksum
 * verification is slow. If a batch is missing or corrupt, the rest of the range is read with that
 * verification on. A batch that is still missing, and was not removed by compaction, also counts as
 * corruption. Confined to one thread; used once.
 */
final class BatchRangeReader {

  private final View view;
  private final KeyPrefix prefix;
  private final int maxBytes;
  private final LongUnaryOperator mayLackBelow;
  private final List<StoredBatch> batches = new ArrayList<>();
  private long next;
  private long bytes;
  private int lastBytes;

  /**
   * @param from the first batch is the one that contains this offset
   * @param maxBytes limit on the total bytes, before the leader's compression; the first batch is
   *     read even if it is larger
   * @param mayLackBelow called with an offset that no batch contains. Returns the offset below
   *     which gaps are legitimate, as after compaction; may throw
   */
  BatchRangeReader(
      View view, KeyPrefix prefix, long from, int maxBytes, LongUnaryOperator mayLackBelow) {
    this.view = view;
    this.prefix = prefix;
    this.next = from;
    this.maxBytes = maxBytes;
    this.mayLackBelow = mayLackBelow;
  }

  /** Reads the batches that start before the end offset. */
  List<StoredBatch> read(long end) {
    if (!addUnchecked(end)) {
      addChecked(end);
    }
    return batches;
  }

  /** Reads without the store's checksums. False if the next batch is missing or damaged. */
  private boolean addUnchecked(long end) {
    try (View.Cursor rows = view.scanUnchecked(Table.EVENTS, key(next), key(end))) {
      while (next < end && hasCapacity()) {
        if (!rows.next() || Keys.number(rows.key(), 1) != next) {
          return false;
        }
        add(next, rows.value());
      }
      return true;
    } catch (RuntimeException damaged) {
      return false; // The store can fail in any way on bytes that it has not verified.
    }
  }

  private void addChecked(long end) {
    try (View.Cursor rows = view.scan(Table.EVENTS, key(next), key(end))) {
      boolean more = rows.next();
      if (!more || Keys.number(rows.key(), 1) > next) {
        addAround();
      }
      while (next < end && hasCapacity()) {
        long offset = more ? Keys.number(rows.key(), 1) : end;
        if ((offset > next && !mayLack(offset)) || !more) {
          return;
        }
        add(offset, rows.value());
        more = hasCapacity() && rows.next();
      }
    }
  }

  /** Whether the gap before a batch is due to compaction. If not, the read ends here. */
  private boolean mayLack(long offset) {
    if (offset <= mayLackBelow.applyAsLong(next)) {
      return true;
    }
    if (batches.isEmpty()) {
      throw FlotillaException.corrupt(
          "no batch of " + prefix.partition() + " holds offset " + next);
    }
    return false;
  }

  /** Adds the batch that starts before the first offset, if it contains that offset. */
  private void addAround() {
    if (!batches.isEmpty()) {
      return;
    }
    try (View.Cursor rows = view.scanBackward(Table.EVENTS, key(0), key(next))) {
      if (rows.next()) {
        long offset = Keys.number(rows.key(), 1);
        byte[] row = rows.value();
        if (BatchOffsets.next(BatchRows.checked(prefix.partition(), offset, row)) > next) {
          add(offset, row);
        }
      }
    }
  }

  /** Whether another batch of the last one's size fits. Moving the cursor reads an entire row. */
  private boolean hasCapacity() {
    return batches.isEmpty() || bytes + lastBytes <= maxBytes;
  }

  private void add(long offset, byte[] row) {
    lastBytes = row.length;
    if (hasCapacity()) {
      StoredBatch batch = BatchRows.checked(prefix.partition(), offset, row);
      lastBytes += BatchCodec.savedBytes(batch.getBatch());
      if (hasCapacity()) {
        batches.add(batch);
        next = BatchOffsets.next(batch);
      }
    }
    bytes += lastBytes;
  }

  private byte[] key(long offset) {
    return prefix.eventKey(offset);
  }
}
