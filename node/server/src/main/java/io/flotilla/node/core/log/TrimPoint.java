package io.flotilla.node.core.log;

import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.proto.state.v1.CompactionState;
import io.flotilla.proto.state.v1.LogMark;
import io.flotilla.proto.state.v1.PartitionState;

/**
 * Finds the offset up to which retention may trim a log. Scans the log's marks (index rows, about
 * one per MiB), oldest first, up to the first one that must be kept. It never reads a batch.
 * Confined to one thread.
 *
 * <p>Retention by time deletes the events before a mark when the mark's append time has expired.
 * The producers' timestamps are ignored. Retention by size deletes them if the remaining size is
 * still at least the limit.
 */
record TrimPoint(View view, KeyPrefix prefix, PartitionState state, RetentionLimits limits) {

  /** Stops at the first mark from the offset {@code enough} on. */
  long find(long start, long enough, long nowMs) {
    long id = prefix.number();
    long next = state.getNextOffset();
    long point = start;
    if (limits.keepsAll() || point >= next) {
      return point;
    }
    CompactionState compaction = state.getCompaction();
    long freed = compaction.getFreedBytes() - compaction.getFreedBeforeMarksBytes();
    long from = LogPrefix.firstKept(view, prefix, state, point);
    try (View.Cursor rows = view.scan(Table.MARKS, Keys.of(id, from), Keys.of(id, next))) {
      while (rows.next()) {
        long offset = Keys.number(rows.key(), 1);
        LogMark mark = LogMarks.parse(prefix, rows.value());
        if (point >= enough || (offset > point && !mayDelete(mark, offset, freed, nowMs))) {
          return point;
        }
        freed -= mark.getFreedBytes();
        point = Math.max(point, offset);
      }
    }
    return mayDelete(end(), next, 0, nowMs) ? next : point;
  }

  /** A synthetic mark for the end of the log. */
  private LogMark end() {
    return LogMark.newBuilder()
        .setAppendedBytes(state.getAppendedBytes())
        .setAppendTimeUnixMs(state.getLastAppendTimeUnixMs())
        .build();
  }

  /** Whether retention may delete the events below this mark. Assumes that earlier marks passed. */
  private boolean mayDelete(LogMark mark, long offset, long freedBehind, long nowMs) {
    long arrivedMs = ArrivalTime.ofEvent(state, offset - 1, mark.getAppendTimeUnixMs());
    long remaining = state.getAppendedBytes() - mark.getAppendedBytes() - freedBehind;
    return (limits.timeMs() >= 0 && arrivedMs < nowMs - limits.timeMs())
        || (limits.bytes() >= 0 && remaining >= limits.bytes());
  }
}
