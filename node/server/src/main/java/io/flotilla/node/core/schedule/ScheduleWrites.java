package io.flotilla.node.core.schedule;

import static io.flotilla.node.core.log.RowKind.SCHEDULED;
import static io.flotilla.node.core.log.RowKind.SCHEDULED_BY_DUE_TIME;
import static io.flotilla.node.core.log.RowKind.SCHEDULED_BY_EXPIRY;
import static io.flotilla.node.core.log.RowKind.SCHEDULED_BY_NAME;

import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.log.RowKind;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.ScheduleMark;
import io.flotilla.proto.state.v1.ScheduleState;
import io.flotilla.proto.state.v1.ScheduledPlace;
import io.flotilla.proto.state.v1.ScheduledRow;
import io.flotilla.proto.state.v1.ScheduledStage;
import java.util.function.Consumer;

/**
 * Adds and removes rows of scheduled events, and keeps their indexes and their summary in step. For
 * one command, on the apply thread.
 */
final class ScheduleWrites {

  private static final byte[] NOTHING = {};

  final ScheduleRows rows;
  final ScheduleState.Builder state;
  private final KeyPrefix prefix;
  private final WriteBatch batch;
  private boolean firstDueRemoved;
  private boolean firstForgottenRemoved;

  ScheduleWrites(KeyPrefix prefix, ScheduleState before, WriteBatch batch) {
    this.rows = new ScheduleRows(batch, prefix);
    this.state = before.toBuilder();
    this.prefix = prefix;
    this.batch = batch;
  }

  static boolean waits(ScheduledRow row) {
    return row.getStage() == ScheduledStage.SCHEDULED_STAGE_WAITING;
  }

  private static ScheduledPlace place(ScheduledRow row) {
    return ScheduleRows.at(
        waits(row) ? row.getDueUnixMs() : row.getForgetUnixMs(), row.getNumber());
  }

  private static RowKind timeIndex(ScheduledRow row) {
    return waits(row) ? SCHEDULED_BY_DUE_TIME : SCHEDULED_BY_EXPIRY;
  }

  /** Adds a row with the next number. */
  ScheduledRow add(ScheduledRow.Builder next) {
    ScheduledRow row = next.setNumber(state.getMark().getLastNumber() + 1).build();
    put(row);
    return row;
  }

  /** Adds a row whose number is higher than all so far, and whose name has no row. */
  void put(ScheduledRow row) {
    SCHEDULED.put(batch, prefix, Keys.of(row.getNumber()), row.toByteArray());
    SCHEDULED_BY_NAME.put(batch, prefix, row.getName().toByteArray(), Keys.of(row.getNumber()));
    timeIndex(row).put(batch, prefix, ScheduleRows.key(place(row)), NOTHING);
    state.getMarkBuilder().setLastNumber(row.getNumber());
    count(row, 1);
    ScheduledPlace at = place(row);
    if (waits(row)) {
      if (!state.hasFirstDue() || ScheduleRows.isBefore(at, state.getFirstDue())) {
        state.setFirstDue(at);
      }
    } else if (!state.hasFirstForgotten() || ScheduleRows.isBefore(at, state.getFirstForgotten())) {
      state.setFirstForgotten(at);
    }
  }

  void remove(ScheduledRow row) {
    SCHEDULED.delete(batch, prefix, Keys.of(row.getNumber()));
    SCHEDULED_BY_NAME.delete(batch, prefix, row.getName().toByteArray());
    timeIndex(row).delete(batch, prefix, ScheduleRows.key(place(row)));
    count(row, -1);
    firstDueRemoved |= row.getNumber() == state.getFirstDue().getNumber();
    firstForgottenRemoved |= row.getNumber() == state.getFirstForgotten().getNumber();
  }

  private void count(ScheduledRow row, int sign) {
    if (waits(row)) {
      long name = row.getName().asReadOnlyByteBuffer().getLong();
      long hash = (name ^ row.getRequestHash() ^ row.getDueUnixMs()) * (2 * row.getNumber() + 1);
      ScheduleMark.Builder mark = state.getMarkBuilder();
      mark.setWaitingEvents(mark.getWaitingEvents() + sign);
      mark.setDigest(mark.getDigest() + sign * hash);
      state.setWaitingBytes(state.getWaitingBytes() + (long) sign * row.getSerializedSize());
    } else {
      state.setEndedRows(state.getEndedRows() + sign);
    }
  }

  void removeAll() {
    batch.deleteRange(SCHEDULED.table(), SCHEDULED.from(prefix), SCHEDULED_BY_EXPIRY.to(prefix));
    int discards = state.getDiscards();
    state.clear().setDiscards(discards + 1);
  }

  /** The summary after the command. */
  ScheduleState finish() {
    if (state.getMark().getWaitingEvents() == 0) {
      state.clearFirstDue();
    } else if (firstDueRemoved) {
      first(SCHEDULED_BY_DUE_TIME, state.getFirstDue(), state::setFirstDue);
    }
    if (state.getEndedRows() == 0) {
      state.clearFirstForgotten();
    } else if (firstForgottenRemoved) {
      first(SCHEDULED_BY_EXPIRY, state.getFirstForgotten(), state::setFirstForgotten);
    }
    return state.build();
  }

  private void first(RowKind index, ScheduledPlace from, Consumer<ScheduledPlace> found) {
    rows.visit(
        index,
        from,
        at -> {
          found.accept(at);
          return false;
        });
  }
}
