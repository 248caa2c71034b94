package io.flotilla.node.core.log;

import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.HistoryList;
import io.flotilla.proto.state.v1.ImportBatches;
import io.flotilla.proto.state.v1.SavedLog;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.StoredBatch;

/** Checks only what the log itself relies on. The proposer has validated the batches. Pure. */
public final class BatchChecks {

  /** Leaves room, so that no later offset overflows. */
  public static final long OFFSET_MAX = 1L << 62;

  private BatchChecks() {}

  public static boolean isWellFormed(AppendBatch append) {
    return isWellFormed(append.getBatch())
        && append.getProducerId() >= 0
        && append.getProducerEpoch() >= 0
        && append.getFirstSequence() >= Sequences.NONE;
  }

  public static boolean isWellFormed(EventBatch batch) {
    return batch.getEventCount() > 0
        && batch.getMaxTimestampUnixMs() >= 0
        && batch.getMaxTimestampUnixMs() <= BatchLimits.TIMESTAMP_MS_MAX;
  }

  /** Returns why an import does not fit a log, or UNSPECIFIED. */
  static ErrorReason check(ImportBatches command, Histories log) {
    SavedLog source = command.getSource();
    if (!isOrdered(command) || !isOrdered(source.getHistories())) {
      return ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
    }
    if (command.getFromOffset() > log.end()) {
      return ErrorReason.ERROR_REASON_SEQUENCE_GAP;
    }
    Histories saved = new Histories(log.partition(), source.getHistories(), source.getEndOffset());
    boolean continues = log.end() <= saved.end() && saved.contain(log.end(), log.before(log.end()));
    return !source.hasHistories() || continues
        ? ErrorReason.ERROR_REASON_UNSPECIFIED
        : ErrorReason.ERROR_REASON_HISTORY_LOST;
  }

  private static boolean isOrdered(ImportBatches command) {
    long next = 0;
    for (StoredBatch batch : command.getBatchesList()) {
      if (batch.getBaseOffset() < next
          || batch.getBaseOffset() > OFFSET_MAX
          || !isWellFormed(batch.getBatch())
          || BatchOffsets.next(batch) - batch.getBaseOffset() < batch.getBatch().getEventCount()) {
        return false;
      }
      next = BatchOffsets.next(batch);
    }
    return next <= command.getEndOffset() && command.getEndOffset() <= OFFSET_MAX;
  }

  private static boolean isOrdered(HistoryList list) {
    return list.getHistoriesCount() == list.getFirstOffsetsCount()
        && list.getHistoriesCount() <= Histories.COUNT_MAX
        && list.getFirstOffsetsList().stream().sorted().toList().equals(list.getFirstOffsetsList());
  }
}
