package io.flotilla.node.core.log;

import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.proto.state.v1.PartitionPlan;
import io.flotilla.proto.state.v1.PartitionPosition;
import io.flotilla.proto.state.v1.PartitionState;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the events that another replica lacks; the source's half of an {@link EventCopy}. Only
 * compaction changes a stored batch. So a replica with the same history keeps its batches, unless
 * compaction has removed events since. Stateless.
 */
public final class CopyPlans {
  private CopyPlans() {}

  /**
   * Plans each partition of a Raft group. Compacted ones are last, because they may change again.
   *
   * @param has the other replica's positions, which must be from the history of this snapshot
   */
  public static List<PartitionPlan> of(View snapshot, long group, List<PartitionPosition> has) {
    Map<Long, PartitionPosition> positions = new HashMap<>();
    has.forEach(position -> positions.put(position.getPartitionId(), position));
    return CarriedPartitions.by(group, snapshot).stream()
        .map(id -> plan(snapshot, id, positions.get(id.toLong())))
        .sorted(Comparator.comparing(plan -> plan.getRemovedEvents() > 0))
        .toList();
  }

  private static PartitionPlan plan(View view, PartitionId id, @Nullable PartitionPosition has) {
    KeyPrefix prefix = KeyPrefix.of(view, id);
    PartitionState state = new LogReader(view, id).state();
    long removed = state.getCompaction().getRemovedEvents();
    long start = EvictedPart.localStart(state);
    long first = start == 0 ? 0 : LogPrefix.firstKept(view, prefix, start);
    PartitionPlan.Builder plan = PartitionPlan.newBuilder().setFromOffset(first);
    if (has != null && has.getRemovedEvents() == removed && has.getFirstOffset() <= first) {
      plan.setKept(true)
          .setFromOffset(Math.max(first, Math.min(has.getNextOffset(), state.getNextOffset())));
    }
    return plan.setPartitionId(id.toLong())
        .setFirstOffset(first)
        .setLogStartOffset(state.getLogStartOffset())
        .setEndOffset(state.getNextOffset())
        .setMissingBytes(bytesFrom(view, prefix, state, plan.getFromOffset()))
        .setGapsBelowOffset(LogReader.gapsBelow(state))
        .setRemovedEvents(removed)
        .setAppendedBytes(state.getAppendedBytes())
        .build();
  }

  /** About the size of the local batches from an offset on. Reads no batch. */
  static long bytesFrom(View view, KeyPrefix prefix, PartitionState state, long offset) {
    long from = EvictedPart.localStart(state);
    long end = state.getNextOffset();
    long bytes = state.getStoredBytes() - state.getEvictedBytes();
    if (offset >= end || offset <= from) {
      return offset >= end ? 0 : bytes;
    }
    long id = prefix.number();
    try (View.Cursor marks =
        view.scanBackward(Table.MARKS, Keys.of(id, from), Keys.of(id, offset + 1))) {
      // A mark counts the bytes before compaction.
      if (marks.next() && offset >= state.getCompaction().getIndexedOffset()) {
        from = Keys.number(marks.key(), 1);
        long below = LogMarks.parse(prefix, marks.value()).getAppendedBytes();
        bytes = Math.min(bytes, state.getAppendedBytes() - below);
      }
    }
    return (long) ((double) bytes * (end - offset) / (end - from));
  }
}
