package io.flotilla.node.core.log;

import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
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
  private final WriteBatch batch;
  private boolean firstDueRemoved;
  private boolean firstForgottenRemoved;

  ScheduleWrites(KeyPrefix prefix, ScheduleState before, WriteBatch batch) {
    this.rows = new ScheduleRows(batch, prefix);
    this.state = before.toBuilder();
    this.batch = batch;
  }

  static boolean waits(ScheduledRow row) {
    return row.getStage() == ScheduledStage.SCHEDULED_STAGE_WAITING;
  }

  private static ScheduledPlace prefix(ScheduledRow row) {
    return ScheduleRows.at(
        waits(row) ? row.getDueUnixMs() : row.getForgetUnixMs(), row.getNumber());
  }

  private byte[] timeKey(ScheduledRow row) {
    return rows.key(waits(row) ? ScheduleRows.DUE : ScheduleRows.FORGOTTEN, prefix(row));
  }

  private byte[] nameKey(ScheduledRow row) {
    return rows.key(ScheduleRows.NAMES, row.getName().toByteArray());
  }

  private byte[] rowKey(ScheduledRow row) {
    return rows.key(ScheduleRows.ROWS, Keys.of(row.getNumber()));
  }

  /** Adds a row with the next number. */
  ScheduledRow add(ScheduledRow.Builder next) {
    ScheduledRow row = next.setNumber(state.getMark().getLastNumber() + 1).build();
    put(row);
    return row;
  }

  /** Adds a row whose number is higher than all so far, and whose name has no row. */
  void put(ScheduledRow row) {
    batch.put(Table.QUEUES, rowKey(row), row.toByteArray());
    batch.put(Table.QUEUES, nameKey(row), Keys.of(row.getNumber()));
    batch.put(Table.QUEUES, timeKey(row), NOTHING);
    state.getMarkBuilder().setLastNumber(row.getNumber());
    count(row, 1);
    ScheduledPlace at = prefix(row);
    if (waits(row)) {
      if (!state.hasFirstDue() || ScheduleRows.isBefore(at, state.getFirstDue())) {
        state.setFirstDue(at);
      }
    } else if (!state.hasFirstForgotten() || ScheduleRows.isBefore(at, state.getFirstForgotten())) {
      state.setFirstForgotten(at);
    }
  }

  void remove(ScheduledRow row) {
    batch.delete(Table.QUEUES, rowKey(row));
    batch.delete(Table.QUEUES, nameKey(row));
    batch.delete(Table.QUEUES, timeKey(row));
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
    batch.deleteRange(
        Table.QUEUES,
        rows.key(ScheduleRows.ROWS, Keys.FIRST),
        rows.key(ScheduleRows.FORGOTTEN + 1, Keys.FIRST));
    int discards = state.getDiscards();
    state.clear().setDiscards(discards + 1);
  }

  /** The summary after the command. */
  ScheduleState finish() {
    if (state.getMark().getWaitingEvents() == 0) {
      state.clearFirstDue();
    } else if (firstDueRemoved) {
      first(ScheduleRows.DUE, state.getFirstDue(), state::setFirstDue);
    }
    if (state.getEndedRows() == 0) {
      state.clearFirstForgotten();
    } else if (firstForgottenRemoved) {
      first(ScheduleRows.FORGOTTEN, state.getFirstForgotten(), state::setFirstForgotten);
    }
    return state.build();
  }

  private void first(int index, ScheduledPlace from, Consumer<ScheduledPlace> found) {
    rows.visit(
        index,
        from,
        at -> {
          found.accept(at);
          return false;
        });
  }
}
