package io.flotilla.node.core.log;

import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionTransaction;
import io.flotilla.proto.state.v1.ProducerBatch;
import io.flotilla.proto.state.v1.ProducerState;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The duplicate check for idempotent producers, as in Kafka (KIP-98): pure arithmetic on the
 * producer state. Sequences count events from 0 to the largest int, and then wrap to 0. A producer
 * may also number its events per topic instead of per partition. Each partition then sees gaps, and
 * the producer has only one request in flight.
 */
public final class Sequences {

  /** How many batches are remembered per producer: as many as it may have in flight. */
  static final int BATCHES_KEPT = 5;

  /** A batch without a sequence: no duplicate detection. */
  public static final int NONE = -1;

  private static final int HALF_RANGE = 1 << 30;

  private Sequences() {}

  /** The sequence number that comes a number of events after the given one. */
  static int plus(int sequence, int events) {
    return (sequence + events) & Integer.MAX_VALUE;
  }

  /** The outcome of an append that is rejected or is a duplicate; null if it must be written. */
  static @Nullable AppendOutcome rejectionOrRepeat(
      @Nullable ProducerState known, AppendBatch append) {
    if (known == null) {
      return append.getKnownProducerOnly()
          ? refused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 0)
          : null;
    }
    // Any user may present an id from before the cluster was secured. The first one keeps it.
    if (known.getOwner() != 0 && append.getOwner() != 0 && known.getOwner() != append.getOwner()) {
      return refused(ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER, 0);
    }
    if (append.getProducerEpoch() < known.getEpoch()) {
      return AppendOutcome.newBuilder()
          .setError(ErrorReason.ERROR_REASON_PRODUCER_FENCED)
          .setCurrentEpoch(known.getEpoch())
          .build();
    }
    if (append.getFirstSequence() == NONE) {
      return null;
    }
    if (append.getProducerEpoch() > known.getEpoch()) {
      return append.getFirstSequence() == 0 || append.getSequenceGaps()
          ? null
          : refused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 0);
    }
    return sameEpoch(known, append);
  }

  private static @Nullable AppendOutcome sameEpoch(ProducerState known, AppendBatch append) {
    List<ProducerBatch> kept = known.getBatchesList();
    int first = append.getFirstSequence();
    int last = plus(first, append.getBatch().getEventCount() - 1);
    boolean sameNumbers = false;
    for (ProducerBatch batch : kept) {
      sameNumbers = batch.getFirstSequence() == first && batch.getLastSequence() == last;
      if (sameNumbers && mayBeSame(batch, append.getFingerprint())) {
        return AppendOutcome.newBuilder()
            .setDuplicate(true)
            .setFirstOffset(batch.getFirstOffset())
            .setAppendTimeUnixMs(batch.getAppendTimeUnixMs())
            .build();
      }
    }
    // Only the newest batch's numbers, so that a late one cannot move the expected sequence back.
    // In a transaction, one of two different batches is a late one of an aborted transaction.
    boolean usedAgain =
        sameNumbers && append.getKafkaFingerprint() != 0 && !append.hasTransaction();
    int expected = plus(kept.get(kept.size() - 1).getLastSequence(), 1);
    if (first == expected || usedAgain || (append.getSequenceGaps() && isBefore(expected, first))) {
      return null;
    }
    // An older batch may never have been appended. Reporting it as written would lose it.
    int oldest = kept.get(0).getFirstSequence();
    boolean older = isBefore(last, oldest) && plus(oldest, -first) <= known.getEarlierEvents();
    return refused(
        older ? ErrorReason.ERROR_REASON_DUPLICATE_TOO_OLD : ErrorReason.ERROR_REASON_SEQUENCE_GAP,
        expected);
  }

  private static boolean mayBeSame(ProducerBatch stored, int fingerprint) {
    return fingerprint == 0
        || stored.getFingerprint() == 0
        || stored.getFingerprint() == fingerprint
        || stored.getKafkaFingerprint() == fingerprint;
  }

  /**
   * The same check for a batch of a transaction. After an abort, librdkafka and KafkaJS use the
   * sequence of a failed batch again. Taken for a duplicate, the new batch would be lost.
   */
  public static @Nullable AppendOutcome rejectionOrRepeatIn(
      PartitionTransaction row, AppendBatch append) {
    ProducerState known = row.hasSequences() ? row.getSequences() : null;
    if (known == null
        || known.getEpoch() != append.getProducerEpoch()
        || !row.hasSequenceAfterAbort()) {
      return rejectionOrRepeat(known, append);
    }
    int expected = row.getSequenceAfterAbort();
    if (isBefore(append.getFirstSequence(), expected)) {
      return refused(ErrorReason.ERROR_REASON_SEQUENCE_ABORTED, expected);
    }
    if (known.getBatchesCount() > 0) {
      return sameEpoch(known, append);
    }
    return append.getFirstSequence() == expected
        ? null
        : refused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, expected);
  }

  /** Records an appended batch in its transaction's row. */
  public static void appended(
      PartitionTransaction.Builder row, AppendBatch append, AppendOutcome at) {
    if (row.getSequences().getEpoch() != append.getProducerEpoch()) {
      row.clearSequenceAfterAbort();
    }
    ProducerState next =
        after(row.getSequences(), append, at.getFirstOffset(), at.getAppendTimeUnixMs(), 0);
    row.setSequences(next.toBuilder().clearOwner()); // The permit shows who may use the id.
  }

  /** Forgets the batches that cannot be repeated after a marker, whose epoch the row has. */
  public static void ended(PartitionTransaction.Builder row, boolean commit) {
    ProducerState known = row.getSequences();
    if (known.getBatchesCount() == 0) {
      return;
    }
    row.clearSequenceAfterAbort();
    boolean keepsEpoch = known.getEpoch() == row.getPermit().getProducer().getEpoch();
    if (keepsEpoch && !commit) {
      row.setSequenceAfterAbort(
          plus(known.getBatches(known.getBatchesCount() - 1).getLastSequence(), 1));
    }
    if (!keepsEpoch || !commit) {
      row.getSequencesBuilder().clearBatches().clearEarlierEvents();
    }
  }

  /** Compares sequence numbers with wraparound: "before" is less than half the range back. */
  private static boolean isBefore(int sequence, int other) {
    int distance = (other - sequence) & Integer.MAX_VALUE;
    return distance != 0 && distance < HALF_RANGE;
  }

  private static AppendOutcome refused(ErrorReason reason, int expected) {
    return AppendOutcome.newBuilder().setError(reason).setExpectedSequence(expected).build();
  }

  /** The producer's state after an append at an offset. */
  static ProducerState after(
      @Nullable ProducerState known,
      AppendBatch append,
      long firstOffset,
      long timeMs,
      long logTimeMs) {
    ProducerState.Builder next =
        ProducerState.newBuilder()
            .setEpoch(append.getProducerEpoch())
            .setOwner(append.getOwner())
            .setLastAppendTimeUnixMs(timeMs)
            .setLastAppendLogTimeMs(logTimeMs);
    if (known != null && known.getEpoch() == append.getProducerEpoch()) {
      int forgotten = Math.max(0, known.getBatchesCount() + 1 - BATCHES_KEPT);
      next.addAllBatches(known.getBatchesList().subList(forgotten, known.getBatchesCount()));
      if (forgotten > 0 && !append.getSequenceGaps()) {
        ProducerBatch gone = known.getBatches(0);
        int events = plus(gone.getLastSequence(), -gone.getFirstSequence()) + 1;
        next.setEarlierEvents(Math.min(known.getEarlierEvents() + events, HALF_RANGE));
      }
    }
    int first = append.getFirstSequence();
    return next.addBatches(
            ProducerBatch.newBuilder()
                .setFirstSequence(first)
                .setLastSequence(plus(first, append.getBatch().getEventCount() - 1))
                .setFingerprint(append.getFingerprint())
                .setKafkaFingerprint(append.getKafkaFingerprint())
                .setFirstOffset(firstOffset)
                .setAppendTimeUnixMs(timeMs))
        .build();
  }
}
