package io.flotilla.node.core.offsets;

import io.flotilla.node.core.log.ApplyContext;
import io.flotilla.node.core.log.EventLog;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.transaction.PartitionTransactions;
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
import io.flotilla.proto.state.v1.EndResumePoints;
import io.flotilla.proto.state.v1.EndTransaction;
import io.flotilla.proto.state.v1.ImportOffsets;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.OffsetMark;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.PendingOffset;
import io.flotilla.proto.state.v1.ResolvedFailing;
import io.flotilla.proto.state.v1.SavedOffset;
import io.flotilla.proto.types.v1.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The committed offsets of consumer groups in a partition, in table COMMITTED_OFFSETS. The heap
 * holds only their number for each user. Confined to the apply thread. A command with a lower
 * generation than the committed offset's is rejected. This fences a member whose partition was
 * reassigned. Within a generation, a late commit does not undo a newer one of the same committer. A
 * rejected command writes nothing, except that a claim which has to wait raises the generation.
 */
public final class CommittedOffsetTable {

  /** The maximum number of consumer groups with a committed offset in one partition. */
  public static final int COUNT_MAX = 10_000;

  /** The minimum time between two marks. Rates are measured from a mark. */
  static final long MARK_MS = 10_000;

  private static final int NAME_BYTES_MAX = 1_000;

  private final KeyPrefix prefix;
  private final PendingOffsets pending;
  // Rows by owner. Never iterated: its order would differ between two processes.
  private final Map<Long, Integer> rowsOf = new HashMap<>();
  private int rows;

  private CommittedOffsetTable(EventLog log, View view) {
    this.prefix = log.prefix();
    this.pending = new PendingOffsets(log, view, this::count);
    OffsetRows.all(view, prefix.partition()).values().forEach(row -> count(row, 1));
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
    if (command.hasEndResume()) {
      return of(at).endResume(command.getEndResume(), at.batch());
    }
    AppendOutcome outcome = of(at).apply(at, command, timeMs);
    if (outcome.getError() == ErrorReason.ERROR_REASON_UNSPECIFIED) {
      log.ensureStateRow(at.batch());
      if (!command.hasDelete()) {
        log.endImport(at.batch());
      }
    }
    return outcome;
  }

  /** Applies a transaction's marker to its events, and to its pending offsets. */
  public static AppendOutcome endTransaction(ApplyContext at, PartitionCommand command) {
    EndTransaction marker = command.getEndTransaction();
    long agreedMs = command.getAgreedTimeUnixMs();
    var ended = PartitionTransactions.of(at).end(at, marker, agreedMs > 0 ? agreedMs : at.timeMs());
    for (String group : ended.groups()) {
      of(at).endPending(at, group, marker.getTransaction().getProducer().getId(), ended.commit());
    }
    return AppendOutcome.getDefaultInstance();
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
    return at.log()
        .cache(CommittedOffsetTable.class, () -> new CommittedOffsetTable(at.log(), at.batch()));
  }

  /**
   * @param timeMs the log's time, in milliseconds since 1970
   */
  private AppendOutcome apply(ApplyContext at, OffsetCommand command, long timeMs) {
    WriteBatch batch = at.batch();
    PartitionState log = at.log().state();
    long version = at.version();
    byte[] name = command.getGroup().getBytes(StandardCharsets.UTF_8);
    if (name.length < 1 || name.length > NAME_BYTES_MAX || command.getGeneration() < 0) {
      return refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, null);
    }
    AppendOutcome outdated =
        command.hasTransaction()
            ? PartitionTransactions.of(at).rejection(at, command.getTransaction())
            : null;
    if (outdated != null) {
      return outdated;
    }
    OffsetState stored = OffsetRows.read(batch, prefix, command.getGroup());
    OffsetState now =
        stored == null || stored.getGeneration() < command.getBornGeneration() ? null : stored;
    boolean changesWork = command.hasWork() || command.hasResolve();
    if (now != null && !changesWork && !command.hasResume() && isFenced(command, now)) {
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
      case COMMIT -> commit(at, command, now, timeMs);
      case RESET -> reset(command, now, timeMs, version, log, batch);
      case WORK, RESOLVE -> work(command, now, timeMs, version, log, batch);
      case DELETE -> delete(command, stored, batch);
      case RESUME -> resume(at, command, now, timeMs);
      case END_RESUME, ACTION_NOT_SET ->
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
    batch.forEach(
        Table.COMMITTED_OFFSETS,
        from,
        to,
        (key, value) -> {
          remove(OffsetRows.group(key), OffsetRows.parse(prefix.partition(), value), batch);
        });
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
    count(row.getOwner(), change);
  }

  private void count(long owner, int change) {
    rows += change;
    rowsOf.merge(owner, change, Integer::sum);
    rowsOf.remove(owner, 0);
  }

  private static AppendOutcome refused(ErrorReason why, @Nullable OffsetState now) {
    AppendOutcome.Builder outcome = AppendOutcome.newBuilder().setError(why);
    return now == null ? outcome.build() : outcome.setCommittedOffset(now).build();
  }

  private AppendOutcome fence(
      OffsetCommand command, @Nullable OffsetState now, long timeMs, WriteBatch batch) {
    long generation = command.getGeneration();
    if (now == null || now.getGeneration() < generation) {
      long openMs = command.getClaim().getOpenSinceUnixMs();
      OffsetState.Builder next =
          now == null
              ? OffsetState.newBuilder()
                  .setNoOffset(true)
                  .setCommittedUnixMs(openMs > 0 ? openMs : timeMs)
              : inGeneration(now, generation);
      put(command, next.setGeneration(generation).build(), batch);
    }
    return AppendOutcome.getDefaultInstance();
  }

  private AppendOutcome resume(
      ApplyContext at, OffsetCommand command, @Nullable OffsetState now, long timeMs) {
    if (now == null) { // First, since it deletes the points of an earlier group with this name.
      var unused = fence(command, null, timeMs, at.batch());
    }
    OffsetState row = row(command.getGroup(), at.batch());
    if (row.getNoOffset()) {
      write(command.getGroup(), row, ResumePoints.set(at, command, row), at.batch());
    }
    return AppendOutcome.getDefaultInstance();
  }

  private AppendOutcome endResume(EndResumePoints end, WriteBatch batch) {
    ResumePoints.of(batch, prefix, end.getReader())
        .forEach((group, point) -> {
          if (point.getVersion() <= end.getVersion()) {
            OffsetState row = row(group, batch);
            write(group, row, ResumePoints.without(end.getReader(), row), batch);
          }
        });
    return AppendOutcome.getDefaultInstance();
  }

  private AppendOutcome claim(
      OffsetCommand command,
      @Nullable OffsetState now,
      long timeMs,
      long version,
      PartitionState log,
      WriteBatch batch) {
    if (now != null && !pending.of(command.getGroup(), batch).isEmpty()) {
      // The former owner can add no pending offset from now on, so the wait ends.
      var unused = fence(command, now, timeMs, batch);
      return refused(ErrorReason.ERROR_REASON_TRANSACTION_PENDING, null);
    }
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
        boolean onlyAborted =
            log.hasTransactions()
                && now.getOffset() >= log.getTransactions().getCommittedEndOffset();
        if (!onlyAborted) {
          outcome.setResetFromOffset(now.getOffset());
        }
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
      ApplyContext at, OffsetCommand command, @Nullable OffsetState now, long timeMs) {
    PartitionState log = at.log().state();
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
    // A condition must be checked, even if a later commit has overtaken this one.
    if (commit.hasOrder() && !commit.hasFromOffset() && isSuperseded(commit, next)) {
      return AppendOutcome.newBuilder().setCommittedOffset(next).build();
    }
    next.setGeneration(command.getGeneration());
    if (command.hasTransaction()) {
      return addPending(
          at, command, now, now == null ? next.setNoOffset(true).setCommittedUnixMs(timeMs) : next);
    }
    if (commit.hasOrder()) {
      next.setOrder(commit.getOrder());
    }
    if (!commit.getForwardOnly() || offset > next.getOffset()) {
      pending.cancelBefore(command.getGroup(), commit, at.version(), at.batch());
    }
    OffsetState written = put(command, committed(next, commit, timeMs, log), at.batch());
    return AppendOutcome.newBuilder().setCommittedOffset(written).build();
  }

  /** Stores a transaction's commit, which has passed the checks of a plain one. */
  private AppendOutcome addPending(
      ApplyContext at, OffsetCommand command, @Nullable OffsetState now, OffsetState.Builder next) {
    CommitOffset commit = command.getCommit();
    long id = command.getTransaction().getProducer().getId();
    List<PendingOffset> all = now == null ? List.of() : pending.of(command.getGroup(), at.batch());
    PendingOffset own = ofProducer(id, all);
    boolean isNew =
        own == null
            || (!own.getCommit().equals(commit)
                && PendingOffsets.isBefore(own, commit, at.version()));
    if (isNew && commit.hasFromOffset()) {
      if (all.size() > (own == null ? 0 : 1)) {
        return refused(ErrorReason.ERROR_REASON_TRANSACTION_PENDING, now);
      }
      if (!isAt(commit.getFromOffset(), next)) {
        return refused(ErrorReason.ERROR_REASON_OFFSET_CONFLICT, now);
      }
    }
    if (own == null && all.size() >= PendingOffsets.COUNT_MAX) {
      return refused(ErrorReason.ERROR_REASON_TRANSACTION_LIMIT, now);
    }
    ErrorReason error =
        own == null && !hasCapacity(command.getOwner())
            ? ErrorReason.ERROR_REASON_GROUP_LIMIT
            : PartitionTransactions.of(at).addGroup(at, command);
    if (error != ErrorReason.ERROR_REASON_UNSPECIFIED) {
      return refused(error, now);
    }
    OffsetState written = put(command, withCommitter(next, commit), at.batch());
    if (isNew) {
      if (own != null) {
        pending.remove(command.getGroup(), own, at.batch());
      }
      PendingOffset.Builder offset =
          PendingOffset.newBuilder().setProducerId(id).setCommit(commit).setVersion(at.version());
      pending.add(command.getGroup(), offset.setOwner(command.getOwner()).build(), at.batch());
    }
    return AppendOutcome.newBuilder().setCommittedOffset(written).build();
  }

  /** What a claim has stored counts as its offset, and also as none. */
  private static boolean isAt(long offset, OffsetState.Builder row) {
    return offset < 0
        ? row.getNoOffset() || row.getUncommitted()
        : !row.getNoOffset() && row.getOffset() == offset;
  }

  /**
   * A pending offset shuts out the commits of former Kafka coordinators at once. Its sequence waits
   * for the marker: an offset that is aborted must not have superseded another.
   */
  private static OffsetState withCommitter(OffsetState.Builder row, CommitOffset commit) {
    if (commit.hasOrder()
        && row.getOrder().getCommitterId() != commit.getOrder().getCommitterId()) {
      row.setOrder(commit.getOrder().toBuilder().setSequence(-1));
    }
    if (commit.hasKafka() && !row.hasKafka()) {
      row.getKafkaBuilder().setLeaderEpoch(-1); // So that the order outlasts the generation.
    }
    return row.build();
  }

  /** The transaction is decided, so nothing is checked. The row keeps its generation and user. */
  private void endPending(ApplyContext at, String group, long producerId, boolean commits) {
    WriteBatch batch = at.batch();
    PendingOffset own = ofProducer(producerId, pending.of(group, batch));
    if (own == null) {
      return; // It was cancelled.
    }
    pending.remove(group, own, batch);
    if (commits) {
      CommitOffset commit = own.getCommit();
      pending.cancelBefore(group, commit, own.getVersion(), batch);
      OffsetState before = row(group, batch);
      OffsetState.Builder next = before.toBuilder();
      if (next.hasOrder()
          && next.getOrder().getCommitterId() == commit.getOrder().getCommitterId()
          && !isSuperseded(commit, next)) {
        next.setOrder(commit.getOrder());
      }
      PartitionState log = at.log().state();
      OffsetState row =
          committed(next, commit, Math.max(at.timeMs(), log.getLastAppendTimeUnixMs()), log);
      write(group, before, row, batch);
    }
  }

  private static @Nullable PendingOffset ofProducer(long id, List<PendingOffset> all) {
    return all.stream().filter(one -> one.getProducerId() == id).findAny().orElse(null);
  }

  private static OffsetState committed(
      OffsetState.Builder next, CommitOffset commit, long timeMs, PartitionState log) {
    long offset = commit.getOffset();
    if (commit.getForwardOnly()) {
      offset = Math.max(offset, next.getOffset());
    } else if (offset < next.getOffset()) {
      next.clearMark().clearOlderMark(); // A rate across the jump would be too low.
    }
    next.clearKafka().clearResumeReaders().setNoOffset(offset < 0);
    if (commit.hasKafka()) {
      next.setKafka(commit.getKafka());
    }
    next.setOffset(Math.max(0, offset))
        .setCommittedUnixMs(Math.max(timeMs, next.getCommittedUnixMs()))
        .clearUncommitted();
    mark(next, log);
    if (commit.getOpenSinceUnixMs() > 0) {
      next.setCommittedUnixMs(commit.getOpenSinceUnixMs());
    }
    return next.build();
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
    pending.cancelAll(command.getGroup(), batch);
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
              .setResolved(withoutRow(command.getResolve().getOffsetsList()))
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
    write(command.getGroup(), now, written, batch);
    return outcome.setCommittedOffset(written).build();
  }

  /** Deletes a committed offset, even one of an earlier group with the same name. */
  private AppendOutcome delete(
      OffsetCommand command, @Nullable OffsetState stored, WriteBatch batch) {
    long since = command.getDelete().getUnlessCommittedSinceUnixMs();
    boolean used =
        stored != null
            && since > 0
            && (stored.getCommittedUnixMs() >= since
                || !pending.of(command.getGroup(), batch).isEmpty());
    if (stored == null || used) {
      return refused(ErrorReason.ERROR_REASON_UNSPECIFIED, stored);
    }
    pending.cancelAll(command.getGroup(), batch);
    remove(command.getGroup(), stored, batch);
    return AppendOutcome.getDefaultInstance();
  }

  private void remove(String group, OffsetState row, WriteBatch batch) {
    count(row, -1);
    clearWork(group, row, batch);
    ResumePoints.keepListed(batch, prefix, group, row, OffsetState.getDefaultInstance());
    batch.delete(Table.COMMITTED_OFFSETS, OffsetRows.key(prefix, group));
  }

  private OffsetState row(String group, View view) {
    return Objects.requireNonNull(OffsetRows.read(view, prefix, group));
  }

  private void write(
      String group, @Nullable OffsetState before, OffsetState next, WriteBatch batch) {
    if (before != null) {
      ResumePoints.keepListed(batch, prefix, group, before, next);
    }
    batch.put(Table.COMMITTED_OFFSETS, OffsetRows.key(prefix, group), next.toByteArray());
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
          pending.cancelAll(group, batch);
        }
      }
      write(group, before, next, batch);
    }
    return next;
  }

  private void clearWork(String group, OffsetState row, WriteBatch batch) {
    if (row.getWork().getOpenEvents() > 0) {
      new WorkRows(batch, prefix, group).clear(batch);
    }
  }

  /** Nothing changes. The leader has replaced the offsets of removed events by -1. */
  private static ResolvedFailing.Builder withoutRow(List<Long> offsets) {
    List<Integer> removed =
        IntStream.range(0, offsets.size()).filter(i -> offsets.get(i) < 0).boxed().toList();
    return ResolvedFailing.newBuilder()
        .setRemovedEvents(removed.size())
        .addAllRemovedIndexes(removed);
  }
}
