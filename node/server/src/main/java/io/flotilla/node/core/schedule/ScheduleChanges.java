package io.flotilla.node.core.schedule;

import static io.flotilla.node.core.log.RowKind.SCHEDULED_BY_DUE_TIME;
import static io.flotilla.node.core.log.RowKind.SCHEDULED_BY_EXPIRY;
import static io.flotilla.proto.state.v1.ScheduledStage.SCHEDULED_STAGE_CANCELLED;
import static io.flotilla.proto.state.v1.ScheduledStage.SCHEDULED_STAGE_PUBLISHED;
import static io.flotilla.proto.state.v1.ScheduledStage.SCHEDULED_STAGE_UNKNOWN;
import static io.flotilla.proto.state.v1.ScheduledStage.SCHEDULED_STAGE_WAITING;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_SCHEDULE_ID_USED;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_SCHEDULE_LIMIT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_SEQUENCE_GAP;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.core.log.ApplyContext;
import io.flotilla.node.core.log.BatchChecks;
import io.flotilla.node.core.log.EventLog;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.log.RowKind;
import io.flotilla.node.core.log.Sequences;
import io.flotilla.node.model.Owners;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AddScheduled;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ImportScheduled;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PublishDue;
import io.flotilla.proto.state.v1.ScheduleCommand;
import io.flotilla.proto.state.v1.ScheduleOutcome;
import io.flotilla.proto.state.v1.ScheduleRoute;
import io.flotilla.proto.state.v1.ScheduleState;
import io.flotilla.proto.state.v1.ScheduledPlace;
import io.flotilla.proto.state.v1.ScheduledRow;
import io.flotilla.proto.state.v1.ScheduledRowOrBuilder;
import io.flotilla.proto.state.v1.ScheduledStage;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.EventBatch;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Applies one command for a partition's scheduled events, on the apply thread. An event leaves the
 * waiting rows in the write that appends or cancels it, so only one of these happens, and only
 * once.
 */
public final class ScheduleChanges {

  public static final int WAITING_MAX = 1_000_000;
  public static final long WAITING_BYTES_MAX = 256L << 20;

  /** The limit for waiting events and remembered names together. */
  public static final int NAMES_MAX = 5_000_000;

  /** How long a name is remembered after its event was published or cancelled. */
  public static final long REMEMBER_MS = 24L * 60 * 60 * 1000;

  /** The most work of one PublishDue, in bytes. */
  public static final int STEP_BYTES_MAX = 256 << 10;

  /** A step publishes at least one event, however large. So an entry has a limit, too. */
  private static final long ENTRY_BYTES_MAX = 2 << 20;

  /** Changing a row takes about as long as applying a batch of this many bytes. */
  private static final int ROW_BYTES = 512;

  private static final Comparator<ScheduleRoute> ROUTES =
      Comparator.comparingInt(ScheduleRoute::getRecoveries)
          .thenComparingInt(ScheduleRoute::getPartitions);

  private final ScheduleWrites writes;
  private final ScheduleState.Builder state;
  private final AppendOutcome.Builder outcome = AppendOutcome.newBuilder();

  private ScheduleChanges(KeyPrefix prefix, ScheduleState before, WriteBatch batch) {
    this.writes = new ScheduleWrites(prefix, before, batch);
    this.state = writes.state;
  }

  /** The work of applying a command, in bytes, beyond its size. */
  public static long cost(PartitionCommand command) {
    long rows = command.hasSchedule() ? 1 : command.getImportScheduled().getRowsCount();
    return rows * ROW_BYTES + command.getPublishDue().getBytesMax();
  }

  /** Whether a command stores events, and so must wait while a disk is full. */
  public static boolean storesEvents(PartitionCommand command) {
    return command.getSchedule().getAdd().hasBatch()
        || (command.hasPublishDue() && !command.getPublishDue().getForgetOnly())
        || command.getImportScheduled().getRowsCount() > 0;
  }

  /** Applies a command that schedules, cancels, publishes or imports scheduled events. */
  public static AppendOutcome change(ApplyContext at, PartitionCommand command) {
    EventLog log = at.log();
    if (command.hasPublishDue() && at.work().publishedBytes >= ENTRY_BYTES_MAX) {
      return AppendOutcome.newBuilder().setMore(true).build();
    }
    if (command.hasImportScheduled() && !log.mayImport(at.batch())) {
      return ApplyContext.outcome(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
    }
    if (command.hasPublishDue() && log.state().getSchedule().getWaitingBytes() > ENTRY_BYTES_MAX) {
      at.batch().mayGrowLarge();
    }
    AppendBatch.Builder due =
        AppendBatch.newBuilder()
            .setFirstSequence(Sequences.NONE)
            .setLogAppendTime(command.getPublishDue().getLogAppendTime());
    var changes = new ScheduleChanges(log.prefix(), log.state().getSchedule(), at.batch());
    AppendOutcome outcome =
        changes.apply(
            command, events -> log.append(at, due.setBatch(events).build()).getFirstOffset());
    at.work().publishedBytes += outcome.getSchedule().getPublishedBytes();
    ScheduleState after = changes.writes.finish();
    if (outcome.getError() == ErrorReason.ERROR_REASON_UNSPECIFIED
        && !after.equals(log.state().getSchedule())) {
      if (command.hasSchedule()) {
        log.endImport(at.batch());
      }
      boolean importing = log.state().getImporting() || command.hasImportScheduled();
      log.put(log.state().toBuilder().setSchedule(after).setImporting(importing), at.batch());
    }
    return outcome;
  }

  /**
   * @param log appends a batch, and returns its offset
   */
  private AppendOutcome apply(PartitionCommand command, ToLongFunction<EventBatch> log) {
    long nowMs = command.getAgreedTimeUnixMs();
    if (!isTime(nowMs)) {
      outcome.setError(ERROR_REASON_INVALID_ARGUMENT);
    } else if (command.hasSchedule()) {
      addOrCancel(command.getSchedule(), nowMs);
    } else if (command.hasPublishDue()) {
      publish(command.getPublishDue(), nowMs, log);
    } else {
      restore(command.getImportScheduled());
    }
    return outcome.build();
  }

  private static boolean isTime(long ms) {
    return ms >= 0 && ms <= BatchLimits.TIMESTAMP_MS_MAX;
  }

  private void addOrCancel(ScheduleCommand command, long nowMs) {
    if (command.getName().size() != ScheduledName.HASH_BYTES
        || !(command.hasAdd() || command.hasRemove())) {
      outcome.setError(ERROR_REASON_INVALID_ARGUMENT);
      return;
    }
    if (ROUTES.compare(command.getRoute(), state.getRoute()) < 0) {
      outcome.getScheduleBuilder().setStaleRoute(true);
      return;
    }
    state.setRoute(command.getRoute());
    ScheduledRow known = writes.rows.named(command.getName());
    if (known != null) {
      update(known, command, nowMs);
    } else if (!command.getKnownOnly()) {
      begin(command, null, nowMs);
    }
  }

  private void update(ScheduledRow known, ScheduleCommand command, long nowMs) {
    long revision = command.getRevision();
    if (revision < known.getRevision()) {
      refuse(known);
    } else if (revision == known.getRevision() && command.hasAdd()) {
      repeat(known, command.getAdd());
    } else if (ScheduleWrites.waits(known)
        && !command.getAnyOwner()
        && !Owners.mayUse(command.getOwner(), known.getOwner())) {
      outcome.setError(ERROR_REASON_PERMISSION_DENIED);
    } else if (command.hasAdd()) {
      begin(command, known, nowMs);
    } else if (ScheduleWrites.waits(known)) {
      answer(
          writes.add(end(known, nowMs).setStage(SCHEDULED_STAGE_CANCELLED).setRevision(revision)));
    } else if (revision
        > known.getRevision()) { // A revision between the two may still be on its way.
      writes.remove(known);
      answer(
          writes.add(known.toBuilder().setRevision(revision).setForgetUnixMs(nowMs + REMEMBER_MS)));
    } else {
      answer(known);
    }
  }

  private void begin(ScheduleCommand command, @Nullable ScheduledRow replaced, long nowMs) {
    ScheduledRow.Builder row =
        ScheduledRow.newBuilder().setName(command.getName()).setRevision(command.getRevision());
    AddScheduled add = command.getAdd();
    if (command.hasAdd()) {
      row.setStage(SCHEDULED_STAGE_WAITING)
          .setRequestHash(add.getRequestHash())
          .setDueUnixMs(add.getDueUnixMs())
          .setOwner(command.getOwner())
          .setId(add.getId())
          .setUser(add.getUser())
          .setBatch(add.getBatch());
    } else {
      row.setStage(SCHEDULED_STAGE_UNKNOWN).setForgetUnixMs(nowMs + REMEMBER_MS);
    }
    boolean full =
        state.getMark().getWaitingEvents() >= WAITING_MAX
            || state.getWaitingBytes() + add.getSerializedSize() > WAITING_BYTES_MAX;
    if (!isWellFormed(row)) {
      outcome.setError(ERROR_REASON_INVALID_ARGUMENT);
    } else if ((replaced == null && ScheduleRows.names(state) >= NAMES_MAX)
        || (command.hasAdd() && full)) {
      outcome.setError(ERROR_REASON_SCHEDULE_LIMIT);
    } else {
      if (replaced != null) {
        writes.remove(replaced);
      }
      answer(writes.add(row));
    }
  }

  private static boolean isWellFormed(ScheduledRowOrBuilder row) {
    return row.getName().size() == ScheduledName.HASH_BYTES
        && row.getStageValue() > 0
        && row.getStage() != ScheduledStage.UNRECOGNIZED
        && isTime(row.getDueUnixMs())
        && row.getForgetUnixMs() >= 0
        && (row.getStage() != SCHEDULED_STAGE_WAITING
            || (BatchChecks.isWellFormed(row.getBatch()) && row.getBatch().getEventCount() == 1));
  }

  private void repeat(ScheduledRow known, AddScheduled add) {
    boolean counts = ScheduleWrites.waits(known) || known.getStage() == SCHEDULED_STAGE_PUBLISHED;
    if (counts && known.getRequestHash() == add.getRequestHash()) {
      answer(known);
    } else {
      refuse(known);
    }
  }

  private void refuse(ScheduledRow known) {
    outcome.setError(ERROR_REASON_SCHEDULE_ID_USED);
    answer(known);
  }

  private void answer(ScheduledRow row) {
    outcome.getScheduleBuilder().setRow(row.toBuilder().clearBatch());
  }

  /** Removes a waiting row, and returns what is remembered of it. */
  private ScheduledRow.Builder end(ScheduledRow waiting, long nowMs) {
    writes.remove(waiting);
    return ScheduledRow.newBuilder()
        .setName(waiting.getName())
        .setRevision(waiting.getRevision())
        .setRequestHash(waiting.getRequestHash())
        .setDueUnixMs(waiting.getDueUnixMs())
        .setForgetUnixMs(nowMs + REMEMBER_MS);
  }

  private void publish(PublishDue command, long nowMs, ToLongFunction<EventBatch> log) {
    long left = Math.min(command.getBytesMax(), STEP_BYTES_MAX);
    ScheduleOutcome.Builder done = outcome.getScheduleBuilder();
    if (state.hasFirstDue() && !command.getForgetOnly()) {
      for (ScheduledPlace at : reached(SCHEDULED_BY_DUE_TIME, state.getFirstDue(), nowMs, left)) {
        if (left <= 0) {
          outcome.setMore(true);
          return;
        }
        ScheduledRow row = writes.rows.indexed(at.getNumber());
        long offset = log.applyAsLong(row.getBatch());
        writes.add(end(row, nowMs).setStage(SCHEDULED_STAGE_PUBLISHED).setOffset(offset));
        left -= ROW_BYTES + row.getSerializedSize();
        done.setPublishedEvents(done.getPublishedEvents() + 1);
        done.setPublishedBytes(done.getPublishedBytes() + row.getBatch().getPayload().size());
      }
    }
    if (state.hasFirstForgotten()) {
      forget(nowMs, left);
    }
  }

  private void forget(long nowMs, long bytesMax) {
    long left = bytesMax;
    ScheduledPlace first = state.getFirstForgotten();
    for (ScheduledPlace at : reached(SCHEDULED_BY_EXPIRY, first, nowMs, left)) {
      if (left <= 0) {
        outcome.setMore(true);
        return;
      }
      writes.remove(writes.rows.indexed(at.getNumber()));
      state.setForgottenNumber(Math.max(at.getNumber(), state.getForgottenNumber()));
      left -= ROW_BYTES;
    }
  }

  /** The first rows of an index whose time has come: more than the bytes allow, or all. */
  private List<ScheduledPlace> reached(
      RowKind index, ScheduledPlace first, long nowMs, long bytes) {
    List<ScheduledPlace> places = new ArrayList<>();
    if (first.getTimeUnixMs() <= nowMs) {
      writes.rows.visit(
          index,
          first,
          at ->
              at.getTimeUnixMs() <= nowMs
                  && places.add(at)
                  && (places.size() - 1L) * ROW_BYTES < bytes);
    }
    return places;
  }

  private void restore(ImportScheduled page) {
    boolean discards = page.hasDiscard() && page.getDiscard().equals(state.getMark());
    if (!isOrdered(page)) {
      outcome.setError(ERROR_REASON_INVALID_ARGUMENT);
    } else if (page.getAfterNumber() > (discards ? 0 : state.getMark().getLastNumber())) {
      outcome.setError(ERROR_REASON_SEQUENCE_GAP);
    } else {
      if (discards) {
        writes.removeAll();
      }
      page.getRowsList().forEach(this::restore);
      long last = Math.max(page.getLastNumber(), state.getMark().getLastNumber());
      outcome.getScheduleBuilder().setMark(state.getMarkBuilder().setLastNumber(last));
    }
  }

  private void restore(ScheduledRow row) {
    if (row.getNumber() > state.getMark().getLastNumber()) {
      ScheduledRow older = writes.rows.named(row.getName());
      if (older != null) {
        writes.remove(older);
      }
      writes.put(row);
    }
  }

  private static boolean isOrdered(ImportScheduled page) {
    long last = 0;
    for (ScheduledRow row : page.getRowsList()) {
      if (row.getNumber() <= last || !isWellFormed(row)) {
        return false;
      }
      last = row.getNumber();
    }
    return last <= page.getLastNumber() && page.getLastNumber() <= BatchChecks.OFFSET_MAX;
  }
}
