package io.flotilla.node.core.log;

import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.CompactionState;
import io.flotilla.proto.state.v1.PartitionState;

/**
 * The batches at the start of a log that a trim removes, with their index rows in table MARKS.
 * Confined to the apply thread.
 */
record LogPrefix(KeyPrefix place, PartitionState state, WriteBatch batch) {

  /** The start of the batch that contains the offset; the offset itself if no batch does. */
  static long firstKept(View view, KeyPrefix place, long offset) {
    long id = place.number();
    try (View.Cursor rows = view.scanBackward(Table.EVENTS, Keys.of(id), Keys.of(id, offset + 1))) {
      return rows.next() ? Keys.number(rows.key(), 1) : offset;
    }
  }

  /** Deletes the batches entirely below a new, higher log start. Returns the new state. */
  PartitionState remove(long upTo) {
    long id = place.number();
    long from = firstKept(batch, place, state.getLogStartOffset());
    long firstMark = firstMark(from);
    long to = upTo == state.getNextOffset() ? upTo : firstKept(batch, place, upTo);
    boolean all = to == state.getNextOffset();
    CompactionState compaction =
        all
            ? state.getCompaction().toBuilder()
                .clearFreedBytes()
                .clearFreedBeforeMarksBytes()
                .build()
            : new LogMarks(place, batch).trimmed(state.getCompaction(), firstMark, to);
    long stored = state.getAppendedBytes() - bytesBelow(from, to) - compaction.getFreedBytes();
    batch.deleteRange(Table.EVENTS, Keys.of(id, from), Keys.of(id, to));
    batch.deleteRange(Table.MARKS, Keys.of(id, firstMark), Keys.of(id, to));
    TimeBlocks.trimmed(place, from, to, batch);
    PartitionState.Builder after = state.toBuilder().setLogStartOffset(upTo).setStoredBytes(stored);
    SegmentChanges segments =
        new SegmentChanges(
            place,
            (state.hasCompaction() ? after.setCompaction(compaction) : after).build(),
            batch);
    segments.trimmed(state.getLogStartOffset());
    return segments.state();
  }

  /**
   * The offset of the first mark. It may precede the first batch: if compaction removes the batch
   * that contained the log start, that batch's mark remains.
   */
  private long firstMark(long firstBatch) {
    try (View.Cursor marks = view(Table.MARKS, firstBatch + 1)) {
      return marks.next() ? Keys.number(marks.key(), 1) : firstBatch;
    }
  }

  /** Total bytes ever stored below an offset. Counts from the previous mark to read few batches. */
  private long bytesBelow(long oldest, long to) {
    if (to == state.getNextOffset()) {
      return state.getAppendedBytes();
    }
    long id = place.number();
    long counted = oldest;
    long bytes =
        state.getAppendedBytes() - state.getStoredBytes() - state.getCompaction().getFreedBytes();
    try (View.Cursor marks = view(Table.MARKS, to + 1)) {
      if (marks.next()) {
        counted = Keys.number(marks.key(), 1);
        bytes = LogMarks.parse(place, marks.value()).getAppendedBytes();
      }
    }
    try (View.Cursor rows = batch.scan(Table.EVENTS, Keys.of(id, counted), Keys.of(id, to))) {
      while (rows.next()) {
        bytes += rows.value().length;
      }
    }
    return bytes;
  }

  private View.Cursor view(Table table, long before) {
    return batch.scanBackward(table, Keys.of(place.number()), Keys.of(place.number(), before));
  }
}
