package io.flotilla.node.core.backup;

import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_NO_BACKUP;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_OFFSET_NOT_AVAILABLE;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_UNSPECIFIED;

import io.flotilla.node.core.log.ApplyContext;
import io.flotilla.node.core.log.EvictedPart;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.log.LogPrefix;
import io.flotilla.node.core.log.SegmentRows;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.BackupProgress;
import io.flotilla.proto.state.v1.BeginBackup;
import io.flotilla.proto.state.v1.Evict;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;

/**
 * Changes the list of a partition's segments. It never touches the bucket: a leader uploads first,
 * and then proposes the segment. A rejected command writes nothing. Confined to the apply thread;
 * used for one command.
 */
public final class SegmentChanges {

  /** The most segments that a new one may replace. */
  private static final int REPLACED_MAX = 10_000;

  private final KeyPrefix prefix;
  private final PartitionState log;
  private final WriteBatch batch;
  private final SegmentRows rows;
  private final BackupProgress.Builder progress;
  private final PartitionState.Builder after;

  private SegmentChanges(KeyPrefix prefix, PartitionState log, WriteBatch batch) {
    this.prefix = prefix;
    this.log = log;
    this.batch = batch;
    this.rows = new SegmentRows(batch, prefix);
    this.progress = log.getBackup().toBuilder();
    this.after = log.toBuilder();
  }

  /** Applies a command that lists or evicts segments, or begins or ends the backup. */
  public static AppendOutcome change(ApplyContext at, PartitionCommand command) {
    SegmentChanges changes = new SegmentChanges(at.log().prefix(), at.log().state(), at.batch());
    ErrorReason error = changes.apply(command);
    if (error == ERROR_REASON_UNSPECIFIED) {
      at.log().put(changes.state().toBuilder(), at.batch());
    }
    return ApplyContext.outcome(error);
  }

  /** The log's state after the change. */
  private PartitionState state() {
    return progress.getRun() == 0 ? log : after.setBackup(progress).build();
  }

  /** Returns the reason for a rejection, or UNSPECIFIED. */
  private ErrorReason apply(PartitionCommand command) {
    if (command.hasAddSegment()) {
      List<Segment> added = new ArrayList<>(command.getFurtherSegmentsList());
      added.add(0, command.getAddSegment());
      return add(added);
    }
    if (command.hasEvict()) {
      return evict(command.getEvict());
    }
    if (command.hasBeginBackup()) {
      return begin(command.getBeginBackup());
    }
    if (command.getEndBackup().getRun() >= progress.getRun()) {
      forget(command.getEndBackup().getRun());
    }
    return ERROR_REASON_UNSPECIFIED;
  }

  private ErrorReason begin(BeginBackup command) {
    if (command.getRun() > progress.getRun()) {
      if (command.getCompacting() && log.getCompaction().getSupersededEvents() > 0) {
        return ERROR_REASON_OFFSET_NOT_AVAILABLE;
      }
      forget(command.getRun());
    } else if (command.getRun() < progress.getRun()
        || !progress.hasCycle()
        || command.getCycle().getNumber() < progress.getCycle().getNumber()) {
      return ERROR_REASON_NO_BACKUP;
    }
    progress.setCycle(command.getCycle()).setClosedRevision(command.getClosedRevision());
    return ERROR_REASON_UNSPECIFIED;
  }

  /**
   * Between two runs, tombstones expire without a segment, and the folder may change. Evicted
   * segments stay, because nothing else has their events.
   */
  private void forget(long run) {
    long local = log.getLocalStartOffset();
    if (local > 0) {
      rows.visit(
          local,
          one -> {
            progress.setSegmentBytes(progress.getSegmentBytes() - one.getBytes());
            return true;
          });
    } else {
      progress.clearSegmentBytes();
    }
    batch.deleteRange(Table.HISTORIES, SegmentRows.key(prefix, local), prefix.to());
    progress.clearCycle().clearClosedRevision().setRun(run).setSavedOffset(local);
  }

  private ErrorReason evict(Evict command) {
    if (!progress.hasCycle() || !progress.getCycle().equals(command.getCycle())) {
      return ERROR_REASON_NO_BACKUP;
    }
    if (log.hasCompaction()) {
      return ErrorReason.ERROR_REASON_POLICY_VIOLATION;
    }
    Segment segment = rows.at(EvictedPart.localStart(log));
    if (segment == null || segment.getRandom() != command.getSegment()) {
      return ERROR_REASON_OFFSET_NOT_AVAILABLE;
    }
    long bytes = new LogPrefix(prefix, log, batch).evict(segment.getEndOffset());
    batch.put(
        Table.HISTORIES,
        SegmentRows.key(prefix, segment.getFirstOffset()),
        segment.toBuilder().setEvictedBytes(bytes).build().toByteArray());
    after
        .setLocalStartOffset(segment.getEndOffset())
        .setEvictedBytes(log.getEvictedBytes() + bytes);
    return ERROR_REASON_UNSPECIFIED;
  }

  /** Adds consecutive segments that were read with no compaction in between. */
  private ErrorReason add(List<Segment> added) {
    long end = added.get(added.size() - 1).getEndOffset();
    Segment segment = added.get(0).toBuilder().setEndOffset(end).build(); // Their whole range.
    if (!progress.hasCycle() || !progress.getCycle().equals(segment.getCycle())) {
      return ERROR_REASON_NO_BACKUP;
    }
    long first = segment.getFirstOffset();

    long start = log.getLogStartOffset();
    if (first < 0 || first >= end || end > log.getNextOffset()) {
      return ERROR_REASON_INVALID_ARGUMENT;
    }
    if (end <= start) {
      return ERROR_REASON_UNSPECIFIED; // Trimmed during the upload.
    }
    List<Segment> replaced = rows.within(first, end, REPLACED_MAX);
    if (first > Math.max(progress.getSavedOffset(), start)
        || replaced.size() == REPLACED_MAX
        || !replaced.stream().allMatch(old -> mayReplace(old, segment))) {
      return ERROR_REASON_INVALID_ARGUMENT;
    }
    if (first < log.getLocalStartOffset()) {
      Segment old = replaced.get(0);
      if (added.size() > 1
          || old.getEndOffset() != end
          || old.getEvictedBytes() != segment.getEvictedBytes()) {
        return ERROR_REASON_INVALID_ARGUMENT;
      }
      new LogPrefix(prefix, log, batch).removeIndex(old.getFirstOffset(), first);
    } else if (segment.getEvictedBytes() != 0) {
      return ERROR_REASON_INVALID_ARGUMENT;
    }
    replaced.forEach(this::remove);
    added.stream().filter(one -> one.getEndOffset() > start).forEach(this::put);
    progress.setSavedOffset(Math.max(progress.getSavedOffset(), end));

    return ERROR_REASON_UNSPECIFIED;
  }

  /**
   * After compaction, the new segment may lack a tombstone. The value that it deleted must not stay
   * in an earlier segment. So those must be replaced first, with no compaction in between.
   */
  private boolean mayReplace(Segment old, Segment next) {
    boolean covered =
        next.getFirstOffset() <= Math.max(old.getFirstOffset(), log.getLogStartOffset())
            && next.getEndOffset() >= old.getEndOffset();
    Segment before =
        next.getFirstOffset() <= log.getLogStartOffset()
            ? null
            : rows.at(next.getFirstOffset() - 1);
    return covered
        && (old.getRemovedEvents() == next.getRemovedEvents()
            || before == null
            || before.getRemovedEvents() == next.getRemovedEvents());
  }

  private void put(Segment segment) {
    batch.put(
        Table.HISTORIES, SegmentRows.key(prefix, segment.getFirstOffset()), segment.toByteArray());
    progress.setSegmentBytes(progress.getSegmentBytes() + segment.getBytes());
  }

  private void remove(Segment old) {
    batch.delete(Table.HISTORIES, SegmentRows.key(prefix, old.getFirstOffset()));
    progress.setSegmentBytes(progress.getSegmentBytes() - old.getBytes());
  }
}
