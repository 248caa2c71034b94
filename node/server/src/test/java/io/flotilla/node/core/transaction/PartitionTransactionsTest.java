package io.flotilla.node.core.transaction;

import static io.flotilla.node.core.log.Machine.P0;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_OFFSET_CONFLICT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_PRODUCER_FENCED;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_SEQUENCE_ABORTED;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_SEQUENCE_GAP;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_TRANSACTION_LIMIT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_TRANSACTION_PENDING;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_TRANSACTION_STATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.core.StoreRows;
import io.flotilla.node.core.log.AbortedRanges;
import io.flotilla.node.core.log.CarriedPartitions;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.log.Machine;
import io.flotilla.node.core.log.RowKind;
import io.flotilla.node.core.machine.LogReplay;
import io.flotilla.node.core.offsets.CommittedOffsetsTest;
import io.flotilla.node.model.LogBounds;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.Compact;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionTransaction;
import io.flotilla.proto.state.v1.TransactionPermit;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The events of transactions in one partition. */
class PartitionTransactionsTest extends TransactionalLog {
  private static final TransactionPermit FIRST = permit(1, 0, 1);
  private static final TransactionPermit SECOND = permit(1, 0, 2);
  private static final TransactionPermit OTHER = permit(Long.MAX_VALUE, 0, 1);

  @Test
  void anOpenTransactionHoldsBackAllLaterEventsAndAnAbortHidesOnlyItsOwn() {
    apply(plain("a"), write(FIRST, 0, "x"), write(OTHER, 0, "b"), plain("c"), write(FIRST, 1, "y"));
    assertThat(bounds()).isEqualTo(new LogBounds(0, 1, 5));
    apply(aborted(FIRST));
    assertThat(read()).containsExactly("a");
    apply(committed(OTHER), write(SECOND, 2, "d"), committed(SECOND));
    apply(write(permit(1, 0, 3), 3, "z"), aborted(permit(1, 0, 3)));
    assertThat(read()).containsExactly("a", "b", "c", "d");
    assertThat(bounds()).as("markers take no offset").isEqualTo(new LogBounds(0, 7, 7));
  }

  @Test
  void aPlainBatchWithTheProducersIdIsNotAbortedAndFencesNothing() {
    apply(
        write(FIRST, 0, "x"),
        Machine.of(P0, Machine.sent(1, 9, 0, 1)),
        write(FIRST, 1, "y"),
        aborted(FIRST));
    assertThat(read()).containsExactly("at 0");
  }

  @Test
  void aPartitionWithoutTransactionsStoresNothingForThem() {
    apply(
        plain("a"),
        CommittedOffsetsTest.on(CommittedOffsetsTest.commit(1, 1)),
        Machine.trimOf(P0, 1));
    assertThat(machine.reader(P0).state().hasTransactions()).isFalse();
    assertThat(RowKind.values())
        .filteredOn(kind -> kind.table() == RowKind.ABORTED.table())
        .allMatch(kind -> rows(kind) == 0);
  }

  @Test
  void aMarkerThatOvertakesTheFirstWriteKeepsItOut() {
    apply(aborted(FIRST));
    refused(write(FIRST, 0, "late"), ERROR_REASON_TRANSACTION_STATE);
    apply(aborted(permit(1, 1, 2)));
    refused(write(SECOND, 0, "zombie"), ERROR_REASON_PRODUCER_FENCED);
  }

  @Test
  void lateMarkersAndWritesDoNotChangeTheNextTransaction() {
    apply(write(FIRST, 0, "a"), committed(FIRST));
    ignored(aborted(FIRST));
    assertThat(ignored(write(FIRST, 0, "a")).getDuplicate()).isTrue();
    apply(write(SECOND, 1, "b"));
    ignored(committed(FIRST));
    refused(write(FIRST, 2, "late"), ERROR_REASON_TRANSACTION_STATE);
    assertThat(read()).containsExactly("a");
  }

  @Test
  void aLaterMarkerDoesNotCommitATransactionWhoseOwnWasLost() {
    apply(write(FIRST, 0, "x"));
    refused(write(SECOND, 1, "y"), ERROR_REASON_TRANSACTION_STATE);
    apply(committed(SECOND), plain("a"));
    assertThat(read()).containsExactly("a");
  }

  @Test
  void otherRecordsWithTheSequenceOfStoredOnesAreRejected() {
    var batch = write(FIRST, 0, "a").toBuilder();
    batch.getAppendBuilder().setFingerprint(1).setKafkaFingerprint(3);
    apply(batch.build());
    assertThat(ignored(batch.build()).getDuplicate()).isTrue();

    batch.getAppendBuilder().setFingerprint(5).setKafkaFingerprint(7);
    refused(batch.build(), ERROR_REASON_SEQUENCE_GAP);
  }

  @Test
  void aSequenceOfAnAbortedTransactionIsNoDuplicate() {
    apply(write(FIRST, 0, "x"), aborted(FIRST));
    refused(write(SECOND, 0, "a"), ERROR_REASON_SEQUENCE_ABORTED);
    refused(write(SECOND, 2, "c"), ERROR_REASON_SEQUENCE_GAP);
    apply(write(SECOND, 1, "b"));
    refused(write(SECOND, 0, "a"), ERROR_REASON_SEQUENCE_ABORTED);
    assertThat(ignored(write(SECOND, 1, "b")).getDuplicate()).isTrue();

    apply(
        aborted(SECOND),
        write(permit(1, 1, 3), 0, "a"),
        write(permit(1, 1, 3), 1, "b"),
        committed(permit(1, 1, 3)));
    assertThat(read()).containsExactly("a", "b");
  }

  @Test
  void sequencesBeginAgainWithEachEpoch() {
    apply(write(FIRST, 0, "a"), committed(permit(1, 1, 1)));
    refused(write(FIRST, 0, "a"), ERROR_REASON_PRODUCER_FENCED);
    refused(write(permit(1, 1, 2), 1, "c"), ERROR_REASON_SEQUENCE_GAP);
    apply(write(permit(1, 1, 2), 0, "b"), committed(permit(1, 2, 2)));
    assertThat(read()).containsExactly("a", "b");
  }

  @Test
  void aProducerWithoutBatchesBeginsAtAnySequenceUnlessTheLeaderForbidsIt() {
    apply(committed(FIRST));
    PartitionCommand.Builder guarded = write(SECOND, 7, "a").toBuilder();
    guarded.getAppendBuilder().setKnownProducerOnly(true);
    refused(guarded.build(), ERROR_REASON_SEQUENCE_GAP);
    apply(write(SECOND, 7, "a"));
  }

  @Test
  void onlyTheNameAndEpochOfTheOpenRowGetItsPermit() {
    apply(write(FIRST, 0, "a"));
    TransactionRows rows = new TransactionRows(machine.store, KeyPrefix.first(P0));
    assertThat(rows.permit("p1", FIRST.getProducer())).isEqualTo(FIRST);
    assertThat(rows.permit("p2", FIRST.getProducer())).isNull();
    assertThat(rows.permit("p1", permit(1, 1, 1).getProducer())).isNull();
    apply(committed(FIRST));
    assertThat(rows.permit("p1", FIRST.getProducer())).isNull();
  }

  @Test
  void anExpectedEndWaitsForOpenEventsAndIgnoresAbortedOnes() {
    apply(plain("a"));
    assertThat(refused(after(0, FIRST), ERROR_REASON_OFFSET_CONFLICT).getNextOffset()).isEqualTo(1);
    refused(after(2, FIRST), ERROR_REASON_OFFSET_CONFLICT);
    apply(after(1, FIRST));
    assertThat(ignored(after(1, FIRST)).getDuplicate()).isTrue();
    refused(after(1, OTHER), ERROR_REASON_TRANSACTION_PENDING);
    apply(aborted(FIRST), after(1, OTHER), committed(OTHER));
    assertThat(refused(after(1, permit(3, 0, 1)), ERROR_REASON_OFFSET_CONFLICT).getNextOffset())
        .isEqualTo(3);
    apply(plain("b"), Machine.trimOf(P0, 4));
    refused(after(3, permit(3, 0, 1)), ERROR_REASON_OFFSET_CONFLICT);
  }

  private PartitionCommand after(long end, TransactionPermit permit) {
    PartitionCommand.Builder command = write(permit, 0, "next").toBuilder();
    command.getAppendBuilder().getExpectedEndBuilder().setOffset(end);
    return command.build();
  }

  @Test
  void compactionRemovesAbortedValuesAndLetsNoUncommittedOneSupersede() {
    PartitionCommand compact =
        PartitionCommand.newBuilder()
            .setPartitionId(P0.toLong())
            .setCompact(Compact.newBuilder().setUpToOffset(9))
            .build();
    apply(plain("a1"), write(FIRST, 0, "a2"), aborted(FIRST), write(OTHER, 0, "a3"), compact);
    assertThat(stable()).map(StoredBatch::getBaseOffset).containsExactly(0L);
    apply(committed(OTHER), compact);
    assertThat(read()).containsExactly("a3");
    assertThat(rows(RowKind.ABORTED)).as("a segment may have the batch").isEqualTo(1);
  }

  @Test
  void aTrimStopsAtTheStableOffsetAndKeepsARangeUntilAllOfItIsGone() {
    apply(plain("a"), write(FIRST, 0, "x"), write(FIRST, 1, "y"), plain("b"));
    assertThat(apply(Machine.trimOf(P0, 4)).getLogStartOffset()).isEqualTo(1);
    apply(aborted(FIRST), Machine.trimOf(P0, 2));
    assertThat(read()).containsExactly("b");
    apply(Machine.trimOf(P0, 3));
    assertThat(rows(RowKind.ABORTED) + rows(RowKind.ABORTED_BY_END)).isZero();
  }

  @Test
  void aReadThatATrimOrADropOvertakesFailsInsteadOfShowingAbortedEvents() {
    apply(write(FIRST, 0, "x"), aborted(FIRST));
    List<StoredBatch> read = stable();
    LogReader reader = machine.reader(P0);
    apply(Machine.trimOf(P0, 1));
    assertThatThrownBy(() -> reader.withoutAborted(0, read)).hasMessageContaining("log start 1");
    apply(Machine.dropOf(P0));
    assertThatThrownBy(() -> reader.withoutAborted(0, read)).hasMessageContaining("no longer");
  }

  @Test
  void manyRangesAreTrimmedInSteps() {
    apply(
        IntStream.range(0, 1_500)
            .boxed()
            .flatMap(
                i -> Stream.of(write(permit(1, 0, i + 1L), i, "x"), aborted(permit(1, 0, i + 1L))))
            .toArray(PartitionCommand[]::new));
    apply(Machine.trimOf(P0, 1_400));
    assertThat(rows(RowKind.ABORTED)).isEqualTo(500);
    assertThat(AbortedRanges.needTrim(machine.reader(P0).state())).isTrue();
    apply(Machine.trimOf(P0, 0));
    assertThat(rows(RowKind.ABORTED)).isEqualTo(100);
    assertThat(AbortedRanges.needTrim(machine.reader(P0).state())).isFalse();
    assertThat(read()).isEmpty();
  }

  @Test
  void theRowsOfAMarkerAfterADropAreFoundAndDroppedAgain() {
    apply(write(FIRST, 0, "x"), Machine.dropOf(P0), committed(FIRST));
    assertThat(CarriedPartitions.by(1000, machine.store)).containsExactly(P0);
    apply(Machine.dropOf(P0));
    assertThat(RowKind.values()).allMatch(kind -> rows(kind) == 0);
    assertThat(StoreRows.of(machine.store, Table.EVENTS)).isEmpty();
  }

  @Test
  void aUserGetsHalfOfTheOpenRowsAndItsMarkersAreNeverRefused() {
    user = 1;
    apply(
        LongStream.rangeClosed(1, PartitionTransactions.OPEN_MAX / 2)
            .mapToObj(id -> write(permit(id, 0, 1), 0, "a"))
            .toArray(PartitionCommand[]::new));
    refused(write(OTHER, 0, "b"), ERROR_REASON_TRANSACTION_LIMIT);
    apply(write(FIRST, 1, "c"), aborted(OTHER));
    user = 2;
    apply(write(permit(9_999, 0, 1), 0, "d"));
  }

  @Test
  void closedRowsExpireButOpenOnesNever() {
    apply(write(FIRST, 0, "a"), committed(FIRST), write(SECOND, 1, "b"), aborted(OTHER));
    nowMs += 10 * 60_000;
    apply(aborted(permit(3, 0, 1)));
    refused(write(OTHER, 0, "late"), ERROR_REASON_TRANSACTION_STATE);
    nowMs += 60 * 60_000;
    apply(aborted(permit(3, 0, 2)));
    assertThat(rows(RowKind.CLOSED_TRANSACTIONS)).as("one without writes goes early").isEqualTo(2);
    nowMs += ClosedTransactions.KEEP_MS;
    apply(aborted(permit(3, 0, 3)));
    assertThat(rows(RowKind.CLOSED_TRANSACTIONS)).isEqualTo(1);
    apply(write(SECOND, 1, "b"), committed(SECOND));
    assertThat(read()).containsExactly("a", "b");
  }

  @Test
  void atTheLimitOfClosedRowsAUsersOwnOldestGoesButNotWithinTenMinutes() {
    try (WriteBatch batch = machine.store.newBatch()) {
      ClosedTransactions closed = new ClosedTransactions(batch, KeyPrefix.first(P0));
      for (int id = 1; id <= ClosedTransactions.COUNT_MAX / 2; id++) {
        closed.put(
            PartitionTransaction.newBuilder().setPermit(permit(id, 0, 1)).setOwner(1),
            nowMs + id,
            batch);
      }
      assertThat(closed.makeRoom(1, nowMs + 10 * 60_000, batch)).isFalse();
      assertThat(closed.makeRoom(2, nowMs, batch)).isTrue();
      assertThat(closed.makeRoom(1, nowMs + 20 * 60_000, batch)).isTrue();
      TransactionRows rows = new TransactionRows(batch, KeyPrefix.first(P0));
      assertThat(List.of(1, 2))
          .map(id -> rows.get(RowKind.CLOSED_TRANSACTIONS, id).hasPermit())
          .containsExactly(false, true);
    }
  }

  @Test
  void aReplayOfTheRaftLogFollowsTheMarkers() {
    apply(write(FIRST, 0, "x"));
    List<StoredBatch> all = new ArrayList<>(machine.reader(P0).read(0, 1, 1));
    LogReplay replay = new LogReplay(machine.store, (id, batch) -> all.add(batch));
    replay.apply(Machine.command(nowMs, aborted(FIRST), write(SECOND, 1, "a")).toByteString());
    assertThat(all).map(batch -> replay.isAborted(P0, batch)).containsExactly(true, false);
  }
}
