package io.flotilla.node.core.offsets;

import static io.flotilla.node.core.work.WorkChanges.BLOCKS_A_PAGE;
import static io.flotilla.node.core.work.WorkRows.BLOCK_OFFSETS;

import com.google.protobuf.ByteString;
import io.flotilla.node.core.log.ApplyContext;
import io.flotilla.node.core.log.EventLog;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.work.WorkChanges;
import io.flotilla.node.core.work.WorkRows;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ImportWork;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.WorkState;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** Reads the state of work groups for the backup, and restores it. Stateless; any thread. */
public final class SavedWork {

  private static final int FAILING_A_PAGE = 200;
  private static final int FAILING_BYTES_A_PAGE = 64 << 10;

  private SavedWork() {}

  /** The kind, the totals, and where the pages end. Leases change none of them. */
  static WorkState.Builder kept(WorkState work) {
    return WorkState.newBuilder()
        .setUnordered(work.getUnordered())
        .setScannedOffset(work.getScannedOffset())
        .setDeadLetteredEvents(work.getDeadLetteredEvents())
        .setSkippedEvents(work.getSkippedEvents())
        .setExpiredEvents(work.getExpiredEvents())
        .setSupersededEvents(work.getSupersededEvents());
  }

  /**
   * The next page of a group's open events. Each page may come from a later snapshot, also from
   * after a reset: what it calls settled was settled at that time.
   *
   * @return null if the group has scanned nothing in this range, or is gone
   */
  public static @Nullable ImportWork page(
      View view, PartitionId partition, String group, long from, long endMax) {
    OffsetState row = OffsetRows.read(view, partition, group);
    long end = row == null ? 0 : Math.min(endMax, row.getWork().getScannedOffset());
    if (end <= from) {
      return null;
    }
    WorkRows rows = new WorkRows(view, partition, group);
    var blocks = rows.blocks(from / BLOCK_OFFSETS, BLOCKS_A_PAGE + 1);
    if (blocks.size() > BLOCKS_A_PAGE) {
      end = Math.min(end, blocks.lastKey() * BLOCK_OFFSETS);
    }
    var failing = rows.failing(from, FAILING_A_PAGE + 1);
    if (failing.size() > FAILING_A_PAGE) {
      end = Math.min(end, failing.lastKey());
    }
    int bytes = 0;
    for (var one : failing.entrySet()) {
      end = bytes < FAILING_BYTES_A_PAGE ? end : Math.min(end, one.getKey());
      bytes += one.getValue().getSerializedSize();
    }
    ImportWork.Builder page =
        ImportWork.newBuilder().setGroup(group).setFromOffset(from).setEndOffset(end);
    for (var block : blocks.headMap((end - 1) / BLOCK_OFFSETS, true).entrySet()) {
      long first = block.getKey() * BLOCK_OFFSETS;
      BitSet open = WorkRows.open(block.getValue());
      open.clear(0, (int) Math.max(0, from - first));
      open.clear((int) Math.min(BLOCK_OFFSETS, end - first), BLOCK_OFFSETS);
      page.addOpenBuilder()
          .setBlock(block.getKey())
          .setOpen(ByteString.copyFrom(open.toByteArray()));
    }
    failing
        .headMap(end)
        .forEach((offset, one) -> page.addFailingBuilder().setOffset(offset).setAttempts(one));
    return page.build();
  }

  /** The part of a page that is about the events before an offset. It must have such a part. */
  public static ImportWork below(ImportWork page, long end) {
    ImportWork.Builder part = page.toBuilder().clearOpen().clearFailing().setEndOffset(end);
    for (var block : page.getOpenList()) {
      long kept = Math.min(BLOCK_OFFSETS, end - block.getBlock() * BLOCK_OFFSETS);
      if (kept > 0) {
        BitSet open = BitSet.valueOf(block.getOpen().toByteArray()).get(0, (int) kept);
        part.addOpen(block.toBuilder().setOpen(ByteString.copyFrom(open.toByteArray())));
      }
    }
    page.getFailingList().stream().filter(one -> one.getOffset() < end).forEach(part::addFailing);
    return part.build();
  }

  /** A restored row. Until its pages follow, all events from its offset on are open. */
  static OffsetState.Builder restored(OffsetState saved, long version) {
    return saved.hasWork()
        ? saved.toBuilder()
            .setWork(kept(saved.getWork()).setScannedOffset(saved.getOffset()).setVersion(version))
        : saved.toBuilder();
  }

  /** Sets open events of a work group whose offset was imported. */
  public static AppendOutcome restore(ApplyContext at, PartitionCommand command) {
    EventLog log = at.log();
    return ApplyContext.outcome(
        log.mayImport(at.batch())
            ? restore(command.getImportWork(), log.prefix(), at.version(), log.state(), at.batch())
            : ErrorReason.ERROR_REASON_POLICY_VIOLATION);
  }

  private static ErrorReason restore(
      ImportWork page, KeyPrefix prefix, long version, PartitionState log, WriteBatch batch) {
    OffsetState row = OffsetRows.read(batch, prefix, page.getGroup());
    if (row == null
        || !row.hasWork()
        || row.getWork().getScannedOffset() != page.getFromOffset()
        || page.getEndOffset() > log.getNextOffset()) {
      return ErrorReason.ERROR_REASON_UNSPECIFIED;
    }
    var changes = new WorkChanges(new WorkRows(batch, prefix, page.getGroup()), row, log, batch);
    try {
      changes.restore(page);
    } catch (FlotillaException invalid) {
      return invalid.reason();
    }
    byte[] key = OffsetRows.key(prefix, page.getGroup());
    batch.put(Table.COMMITTED_OFFSETS, key, changes.row(version).build().toByteArray());
    return ErrorReason.ERROR_REASON_UNSPECIFIED;
  }
}
