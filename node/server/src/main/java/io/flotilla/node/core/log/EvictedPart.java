package io.flotilla.node.core.log;

import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the start of a log that is only in the bucket. Thread-safe. Its rows of tables MARKS and
 * TIMES are still there.
 */
public record EvictedPart(View view, KeyPrefix prefix, EvictedBlocks blocks) {
  /** The first offset that the replicas have on their disks. */
  public static long localStart(PartitionState state) {
    return Math.max(state.getLogStartOffset(), state.getLocalStartOffset());
  }

  /** Whether an offset is retained, but only in the bucket. */
  public static boolean contains(PartitionState state, long offset) {
    return offset >= state.getLogStartOffset() && offset < state.getLocalStartOffset();
  }

  /** Reads as {@link LogReader#read}, from one block. Empty if the segment has no later batch. */
  List<StoredBatch> read(Segment segment, long from, long end, int maxBytes) {
    int block = 0;
    while (block + 1 < segment.getBlocksCount()
        && segment.getBlocks(block + 1).getFirstOffset() <= from) {
      block++;
    }
    List<StoredBatch> found = new ArrayList<>();
    long bytes = 0;
    for (; found.isEmpty() && block < segment.getBlocksCount(); block++) {
      for (StoredBatch batch : blocks.read(prefix.partition(), segment, block)) {
        if (BatchOffsets.next(batch) > from) {
          bytes += (long) batch.getSerializedSize() + BatchCodec.savedBytes(batch.getBatch());
          if (batch.getBaseOffset() >= end || (bytes > maxBytes && !found.isEmpty())) {
            return found;
          }
          found.add(batch);
        }
      }
    }
    return found;
  }

  /** A range of offsets. The end is exclusive. */
  record Range(long from, long end) {}

  /** Narrows a search for an append time down to two marks, so that it needs few blocks. */
  Range around(long timeMs, long from, long end, PartitionState state) {
    if (state.getLastAppendTimeUnixMs() < timeMs) {
      return new Range(
          Math.max(from, end), end); // A new reader at the end must not need the bucket.
    }
    long low = from;
    long high = end;
    for (long unknown = end; low + 1 < unknown; ) {
      long middle = (low + unknown) >>> 1;
      try (View.Cursor marks = view.scan(Table.MARKS, key(middle), key(unknown))) {
        boolean found = marks.next();
        if (found && timeBefore(marks) < timeMs) {
          low = Keys.number(marks.key(), 1);
        } else {
          high = found ? Keys.number(marks.key(), 1) : high;
          unknown = middle;
        }
      }
    }
    return new Range(low, high);
  }

  /** About when an event was appended: the time of an event at most a mark away. Reads no block. */
  public long appendTimeNear(long offset, PartitionState state) {
    try (View.Cursor before = view.scanBackward(Table.MARKS, key(0), key(offset + 1));
        View.Cursor after = view.scan(Table.MARKS, key(offset + 1), prefix.to())) {
      long earlier = before.next() ? timeBefore(before) : 0;
      return earlier > 0
          ? earlier
          : after.next() ? timeBefore(after) : state.getLastAppendTimeUnixMs();
    }
  }

  private long timeBefore(View.Cursor mark) {
    return LogMarks.parse(prefix, mark.value()).getAppendTimeUnixMs();
  }

  private byte[] key(long offset) {
    return Keys.of(prefix.number(), offset);
  }
}
