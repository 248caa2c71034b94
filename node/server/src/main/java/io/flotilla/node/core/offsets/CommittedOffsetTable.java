package io.flotilla.node.core.offsets;

import io.flotilla.node.core.log.ApplyContext;
import io.flotilla.node.core.log.EventLog;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.work.WorkChanges;
import io.flotilla.node.core.work.WorkRows;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Owners;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.CommitOffset;
import io.flotilla.proto.state.v1.CommitOrder;
import io.flotilla.proto.state.v1.ImportOffsets;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.OffsetMark;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.ResolvedFailing;
import io.flotilla.proto.state.v1.SavedOffset;
import io.flotilla.proto.types.v1.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The committed offsets of consumer groups in a partition, in table COMMITTED_OFFSETS. The heap
 * holds only their number for each user. Confined to the apply thread. A command with a lower
 * generation than the committed offset's is rejected. This fences a member whose partition was
 * reassigned. Within a generation, a late commit does not undo a newer one of the same committer. A
 * rejected command writes nothing.
 */
public final class CommittedOffsetTable {

  /** The maximum number of consumer groups with a committed offset in one partition. */
  static final int COUNT_MAX = 10_000;

  /** The minimum time between two marks. Rates are measured from a mark. */
  static final long MARK_MS = 10_000;

  private static final int NAME_BYTES_MAX = 200;

  private final KeyPrefix prefix;
  // Rows by owner. Never iterated: its order would differ between two processes.
  private final Map<Long, Integer> rowsOf = new HashMap<>();
  private int rows;

  private CommittedOffsetTable(KeyPrefix prefix) {
    this.prefix = prefix;
  }

  /** Applies a claim, a commit, a reset, a deletion, or a change of a work group. */
  public static AppendOutcome change(ApplyContext at, PartitionCommand change) {
    OffsetCommand command = change.getCommittedOffset();
    EventLog log = at.log();
    if (!log.histories()
        .contain(command.getCommit().getOffset(), command.getCommit().getHistory())) {
      return ApplyContext.outcome(ErrorReason.ERROR_REASON_HISTORY_LOST);
    }
    long timeMs = Math.max(at.timeMs(), log.state().getLastAppendTimeUnixMs());
    AppendOutcome outcome = of(at).apply(command, timeMs, at.version(), log.state(), at.batch());
    if (outcome.getError() == ErrorReason.ERROR_REASON_UNSPECIFIED) {
      log.ensureStateRow(at.batch());
      if (!command.hasDelete()) {
        log.endImport(at.batch());
      }
    }
    return outcome;
  }

  /** Sets committed offsets of a backup. */
  public static AppendOutcome restore(ApplyContext at, PartitionCommand command) {
    ErrorReason error =
        at.log().mayImport(at.batch())
            ? of(at).replace(command.getImportOffsets(), at.timeMs(), at.version(), at.batch())
            : ErrorReason.ERROR_REASON_POLICY_VIOLATION;
    if (error == ErrorReason.ERROR_REASON_UNSPECIFIED) {
      at.log().put(at.log().state().toBuilder().setImporting(true), at.batch());
    }
    return ApplyContext.outcome(error);
  }

  private static CommittedOffsetTable of(ApplyContext at) {
    return at.log().cache(CommittedOffsetTable.class, () -> open(at.batch(), at.log().prefix()));
  }

  private static CommittedOffsetTable open(View view, KeyPrefix prefix) {
    CommittedOffsetTable committedOffsets = new CommittedOffsetTable(prefix);
    OffsetRows.all(view, prefix.partition())
        .values()
        .forEach(row -> committedOffsets.count(row, 1));
    return committedOffsets;
  }

  /**
   * @param timeMs the log's time, in milliseconds since 1970
   * @param version for a work group's state; no other command of the partition has it
   * @param log the log's state, with its start and end
   */
  private AppendOutcome apply(
      OffsetCommand command, long timeMs, long version, PartitionState log, WriteBatch batch) {
    byte[] name = command.getGroup().getBytes(StandardCharsets.UTF_8);
    if (name.length < 1 || name.length > NAME_BYTES_MAX || command.getGeneration() < 0) {
      return refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, null);
    }
    OffsetState stored = OffsetRows.read(batch, prefix, command.getGroup());
    OffsetState now =
        stored == null || stored.getGeneration() < command.getBornGeneration() ? null : stored;
    boolean changesWork = command.hasWork() || command.hasResolve();
    if (now != null && !changesWork && isFenced(command, now)) {
      return refused(ErrorReason.ERROR_REASON_MEMBER_FENCED, now);
    }
    boolean ofConsumer =
        command.hasCommit() || (command.hasClaim() && !command.getClaim().hasWork());
    if (now != null && now.hasWork() && ofConsumer) {
      return refused(ErrorReason.ERROR_REASON_GROUP_KIND, now);
    }
    if (stored == null
        && !command.hasDelete()
        && !changesWork
        && !hasCapacity(command.getOwner())) {
      return refused(ErrorReason.ERROR_REASON_GROUP_LIMIT, null);
    }
    return switch (command.getActionCase()) {
      case CLAIM ->
          command.getClaim().getFenceOnly()
              ? fence(command, now, timeMs, batch)
              : claim(command, now, timeMs, version, log, batch);
      case COMMIT -> commit(command, now, timeMs, log, batch);
      case RESET -> reset(command, now, timeMs, version, log, batch);
      case WORK, RESOLVE -> work(command, now, timeMs, version, log, batch);
      case DELETE -> delete(command, stored, batch);
      case ACTION_NOT_SET ->
          throw new IllegalStateException("a committed offset's command is of a newer version");
    };
  }

  /** Replaces the rows of a range of names by restored ones. */
  private ErrorReason replace(ImportOffsets command, long timeMs, long version, WriteBatch batch) {
    byte[] from = OffsetRows.key(prefix, command.getAfterGroup() + "\0");
    byte[] to =
        command.getLastGroup().isEmpty()
            ? prefix.to()
            : OffsetRows.key(prefix, command.getLastGroup() + "\0");
    byte[] before = OffsetRows.key(prefix, command.getAfterGroup());
    for (SavedOffset saved : command.getOffsetsList()) {
      byte[] key = OffsetRows.key(prefix, saved.getGroup());
      if (Arrays.compareUnsigned(key, before) <= 0
          || Arrays.compareUnsigned(key, to) >= 0
          || saved.getGroupBytes().size() > NAME_BYTES_MAX
          || saved.getState().getOffset() < 0) {
        return ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
      }
      before = key;
    }
    try (View.Cursor old = batch.scan(Table.COMMITTED_OFFSETS, from, to)) {
      while (old.next()) {
        OffsetState row = OffsetRows.parse(prefix.partition(), old.value());
        count(row, -1);
        clearWork(OffsetRows.group(old.key()), row, batch);
        batch.delete(Table.COMMITTED_OFFSETS, old.key());
      }
    }
    for (SavedOffset saved : command.getOffsetsList()) {
      OffsetState row =
          SavedWork.restored(saved.getState(), version).setCommittedUnixMs(timeMs).build();
      count(row, 1);
      batch.put(
          Table.COMMITTED_OFFSETS, OffsetRows.key(prefix, saved.getGroup()), row.toByteArray());
    }
    return ErrorReason.ERROR_REASON_UNSPECIFIED;
  }

  /** A higher generation from a client would fence all later members. */
  private static boolean isFenced(OffsetCommand command, OffsetState now) {
    return command.getCommit().getClientGeneration()
        ? now.getGeneration() != command.getGeneration()
            || !Owners.mayUse(command.getOwner(), now.getOwner())
        : now.getGeneration() > command.getGeneration();
  }

  private boolean hasCapacity(long owner) {
    return Owners.hasCapacity(owner, rowsOf.getOrDefault(owner, 0), COUNT_MAX - rows);
  }

  private void count(OffsetState row, int change) {
    rows += change;
    rowsOf.merge(row.getOwner(), change, Integer::sum);
    rowsOf.remove(row.getOwner(), 0);
  }

  private static AppendOutcome refused(ErrorReason why, @Nullable OffsetState now) {
    AppendOutcome.Builder outcome = AppendOutcome.newBuilder().setError(why);
    return now == null ? outcome.build() : outcome.setCommittedOffset(now).build();
  }

  private AppendOutcome fence(
      OffsetCommand command, @Nullable OffsetState now, long timeMs, WriteBatch batch) {
    long generation = command.getGeneration();
    if (now == null || now.getGeneration() < generation) {
      OffsetState.Builder next =
          now == null
              ? OffsetState.newBuilder().setNoOffset(true).setCommittedUnixMs(timeMs)
              : inGeneration(now, generation);
      put(command, next.setGeneration(generation).build(), batch);
    }
    return AppendOutcome.getDefaultInstance();
  }

  private AppendOutcome claim(
      OffsetCommand command,
      @Nullable OffsetState now,
      long timeMs,
      long version,
      PartitionState log,
      WriteBatch batch) {
    OffsetState.Builder next;
    AppendOutcome.Builder outcome = AppendOutcome.newBuilder();
    long start = log.getLogStartOffset();
    if (now == null || now.getNoOffset()) {
      long initial = command.getClaim().getInitialOffset();
      next =
          OffsetState.newBuilder()
              .setOffset(Math.min(Math.max(initial, start), log.getNextOffset()))
              .setCommittedUnixMs(timeMs)
              .setUncommitted(true);
    } else {
      next = inGeneration(now, command.getGeneration());
      if (now.getOffset() < start && !command.getClaim().hasWork()) {
        outcome.setResetFromOffset(now.getOffset());
        // A rate measured across the jump would count trimmed events as processed.
        next.setOffset(start).clearMark().clearOlderMark();
      } else if (now.hasKafka() && now.getOffset() > log.getNextOffset()) {
        next.setOffset(log.getNextOffset()).clearMark().clearOlderMark();
      }
    }
    if (command.getClaim().hasWork()) {
      WorkChanges.claim(next, command, version);
    }
    next.setGeneration(command.getGeneration());
    return outcome.setCommittedOffset(put(command, next.build(), batch)).build();
  }

  private AppendOutcome commit(
      OffsetCommand command,
      @Nullable OffsetState now,
      long timeMs,
      PartitionState log,
      WriteBatch batch) {
    CommitOffset commit = command.getCommit();
    long offset = commit.getOffset();
    if (!commit.hasKafka() && (offset < 0 || offset > log.getNextOffset())) {
      return refused(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE, now);
    }
    if (now == null && commit.getClaimed()) {
      return refused(ErrorReason.ERROR_REASON_MEMBER_FENCED, null);
    }
    OffsetState.Builder next =
        now == null ? OffsetState.newBuilder() : inGeneration(now, command.getGeneration());
    if (commit.hasOrder()) {
      if (isSuperseded(commit, next)) {
        return AppendOutcome.newBuilder().setCommittedOffset(next).build();
      }
      next.setOrder(commit.getOrder());
    }
    if (commit.getForwardOnly()) {
      offset = Math.max(offset, next.getOffset());
    } else if (offset < next.getOffset()) {
      next.clearMark().clearOlderMark(); // A rate across the jump would be too low.
    }
    next.clearKafka().setNoOffset(offset < 0);
    if (commit.hasKafka()) {
      next.setKafka(commit.getKafka());
    }
    next.setOffset(Math.max(0, offset))
        .setGeneration(command.getGeneration())
        .setCommittedUnixMs(Math.max(timeMs, next.getCommittedUnixMs()))
        .clearUncommitted();
    mark(next, log);
    OffsetState written = put(command, next.build(), batch);
    return AppendOutcome.newBuilder().setCommittedOffset(written).build();
  }

  /**
   * A gRPC client's sequences start again in a new generation. Those of Kafka's commits go on: a
   * fenced commit comes again in the new generation, and must not undo a later one.
   */
  private static OffsetState.Builder inGeneration(OffsetState now, long generation) {
    return now.getGeneration() == generation || now.hasKafka()
        ? now.toBuilder()
        : now.toBuilder().clearOrder();
  }

  /** The commits of two Kafka coordinators have no order, so one must name what it replaces. */
  private static boolean isSuperseded(CommitOffset commit, OffsetState.Builder stored) {
    CommitOrder last = stored.getOrder();
    return commit.getOrder().getCommitterId() == last.getCommitterId()
        ? commit.getOrder().getSequence() <= last.getSequence()
        : commit.hasKafka() && stored.hasOrder() && !last.equals(commit.getReplaces());
  }

  private static void mark(OffsetState.Builder next, PartitionState log) {
    long timeMs = next.getCommittedUnixMs();
    if (next.hasMark() && timeMs - next.getMark().getTimeUnixMs() < MARK_MS) {
      return;
    }
    if (next.hasMark()) {
      next.setOlderMark(next.getMark());
    }
    next.setMark(
        OffsetMark.newBuilder()
            .setTimeUnixMs(timeMs)
            .setOffset(WorkRows.settled(next))
            .setEndOffset(log.getNextOffset()));
  }

  private AppendOutcome reset(
      OffsetCommand command,
      @Nullable OffsetState now,
      long timeMs,
      long version,
      PartitionState log,
      WriteBatch batch) {
    long offset = command.getReset().getOffset();
    if (offset < log.getLogStartOffset() || offset > log.getNextOffset()) {
      return refused(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE, now);
    }
    OffsetState.Builder next =
        OffsetState.newBuilder()
            .setOffset(offset)
            .setGeneration(command.getGeneration())
            .setCommittedUnixMs(timeMs)
            .setResetUnixMs(timeMs)
            .setResetFromOffset(now == null ? 0 : now.getOffset());
    if (now != null && now.hasWork()) {
      next.getWorkBuilder().setScannedOffset(offset).setVersion(version);
      next.getWorkBuilder().setUnordered(now.getWork().getUnordered());
    }
    return AppendOutcome.newBuilder().setCommittedOffset(put(command, next.build(), batch)).build();
  }

  private AppendOutcome work(
      OffsetCommand command,
      @Nullable OffsetState now,
      long timeMs,
      long version,
      PartitionState log,
      WriteBatch batch) {
    if (now == null
        || !now.hasWork()
        || (command.hasWork() && command.getWork().getVersion() != now.getWork().getVersion())) {
      return command.hasWork()
          ? refused(ErrorReason.ERROR_REASON_LEASE_EXPIRED, now)
          : AppendOutcome.newBuilder()
              .setResolved(
                  ResolvedFailing.newBuilder()
                      .setRemovedEvents(
                          (int)
                              command.getResolve().getOffsetsList().stream()
                                  .filter(one -> one < 0)
                                  .count()))
              .build();
    }
    AppendOutcome.Builder outcome = AppendOutcome.newBuilder();
    var changes = new WorkChanges(new WorkRows(batch, prefix, command.getGroup()), now, log, batch);
    try {
      if (command.hasWork()) {
        changes.apply(command.getWork());
      } else if (outcome
              .setResolved(changes.resolve(command.getResolve(), version))
              .getResolved()
              .getChangedEvents()
          == 0) {
        return outcome.build();
      }
    } catch (FlotillaException invalid) {
      return refused(invalid.reason(), now);
    }
    OffsetState.Builder next = changes.row(version);
    if (WorkRows.settled(next) > WorkRows.settled(now)) {
      next.setCommittedUnixMs(Math.max(timeMs, now.getCommittedUnixMs())).clearUncommitted();
      mark(next, log);
    }
    OffsetState written = next.build();
    batch.put(
        Table.COMMITTED_OFFSETS, OffsetRows.key(prefix, command.getGroup()), written.toByteArray());
    return outcome.setCommittedOffset(written).build();
  }

  /** Deletes a committed offset, even one of an earlier group with the same name. */
  private AppendOutcome delete(
      OffsetCommand command, @Nullable OffsetState stored, WriteBatch batch) {
    long since = command.getDelete().getUnlessCommittedSinceUnixMs();
    boolean used = stored != null && since > 0 && stored.getCommittedUnixMs() >= since;
    if (stored == null || used) {
      return refused(ErrorReason.ERROR_REASON_UNSPECIFIED, stored);
    }
    count(stored, -1);
    clearWork(command.getGroup(), stored, batch);
    batch.delete(Table.COMMITTED_OFFSETS, OffsetRows.key(prefix, command.getGroup()));
    return AppendOutcome.getDefaultInstance();
  }

  private OffsetState put(OffsetCommand command, OffsetState state, WriteBatch batch) {
    String group = command.getGroup();
    OffsetState next = state.toBuilder().setOwner(command.getOwner()).build();
    OffsetState before = OffsetRows.read(batch, prefix, group);
    if (!next.equals(before)) {
      count(next, 1);
      if (before != null) {
        count(before, -1);
        if (command.hasReset() || before.getGeneration() < command.getBornGeneration()) {
          clearWork(group, before, batch);
        }
      }
      batch.put(Table.COMMITTED_OFFSETS, OffsetRows.key(prefix, group), next.toByteArray());
    }
    return next;
  }

  private void clearWork(String group, OffsetState row, WriteBatch batch) {
    if (row.getWork().getOpenEvents() > 0) {
      new WorkRows(batch, prefix, group).clear(batch);
    }
  }
}
