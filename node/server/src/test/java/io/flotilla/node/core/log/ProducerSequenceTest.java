package io.flotilla.node.core.log;

import static io.flotilla.node.core.log.Machine.P0;
import static io.flotilla.node.core.log.Machine.P1;
import static io.flotilla.node.core.log.Machine.sent;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.StoreRows;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.rocks.RocksSettings;
import io.flotilla.node.store.rocks.RocksStore;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests idempotent producers. Each test also holds if the state machine is reopened in between. */
class ProducerSequenceTest {

  private final Machine machine = new Machine();

  private AppendOutcome append(AppendBatch append) {
    machine.reopen();
    return machine.append(P0, append);
  }

  private void assertAppended(long offset, AppendBatch append) {
    AppendOutcome outcome = append(append);
    assertThat(outcome.getError()).isEqualTo(ErrorReason.ERROR_REASON_UNSPECIFIED);
    assertThat(outcome.getDuplicate()).isFalse();
    assertThat(outcome.getFirstOffset()).isEqualTo(offset);
  }

  private AppendOutcome assertNothingAppended(AppendBatch append) {
    List<String> before = StoreRows.of(machine.store);
    int heard = machine.heard.size();
    AppendOutcome outcome = append(append);
    assertThat(StoreRows.of(machine.store)).isEqualTo(before);
    assertThat(machine.heard).hasSize(heard);
    return outcome;
  }

  private void assertRefused(ErrorReason reason, int expectedSequence, AppendBatch append) {
    AppendOutcome outcome = assertNothingAppended(append);
    assertThat(outcome.getError()).isEqualTo(reason);
    assertThat(outcome.getExpectedSequence()).isEqualTo(expectedSequence);
  }

  @Test
  void theNextSequenceIsAppended() {
    assertAppended(0, sent(9, 0, 0, 3));
    assertAppended(3, sent(9, 0, 3, 2));
    assertAppended(5, sent(9, 0, 5, 1));
  }

  @Test
  void aRepeatIsAnsweredWithTheFirstOffset() {
    for (int i = 0; i < 5; i++) {
      assertAppended(i * 2L, sent(9, 0, i * 2, 2));
    }
    for (int i = 0; i < 5; i++) {
      machine.timeMs += 1000;
      AppendOutcome outcome = assertNothingAppended(sent(9, 0, i * 2, 2));
      assertThat(outcome.getError()).isEqualTo(ErrorReason.ERROR_REASON_UNSPECIFIED);
      assertThat(outcome.getDuplicate()).isTrue();
      assertThat(outcome.getFirstOffset()).isEqualTo(i * 2L);
      assertThat(outcome.getAppendTimeUnixMs()).isEqualTo(1_000_000);
    }
  }

  /** Batches from below feature level 4 have no fingerprint. */
  @Test
  void onlyAnotherFingerprintMakesARepeatANewBatch() {
    AppendBatch.Builder first = sent(9, 0, 0, 1).toBuilder();
    AppendBatch.Builder second = sent(9, 0, 1, 1).toBuilder();
    assertAppended(0, first.build());
    assertAppended(1, second.setFingerprint(7).build());

    for (var repeat : List.of(first.setFingerprint(8), second, second.clone().clearFingerprint())) {
      assertThat(assertNothingAppended(repeat.build()).getDuplicate()).isTrue();
    }
    assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 2, second.setFingerprint(8).build());
  }

  @Test
  void aRepeatOlderThanTheFiveKeptBatchesIsReportedAsARepeat() {
    for (int i = 0; i < 6; i++) {
      assertAppended(i, sent(9, 0, i, 1));
    }
    assertRefused(ErrorReason.ERROR_REASON_DUPLICATE_TOO_OLD, 6, sent(9, 0, 0, 1));
    assertThat(assertNothingAppended(sent(9, 0, 1, 1)).getDuplicate()).isTrue();
  }

  /**
   * If reported as written, the batch would be lost. It can be a repeat only if batches were
   * forgotten.
   */
  @Test
  void anOlderSequenceIsAGapWhileNothingWasForgotten() {
    assertAppended(0, sent(9, 0, 100, 1));
    assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 101, sent(9, 0, 50, 1));
  }

  /** The first batch was rejected, and later ones were already in flight. */
  @Test
  void aSequenceBeforeTheFirstAppendedOneIsNeverReportedAsWritten() {
    for (int i = 0; i < 7; i++) {
      assertAppended(i, sent(9, 0, 1 + i, 1));
      assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 2 + i, sent(9, 0, 0, 1));
    }
    assertRefused(ErrorReason.ERROR_REASON_DUPLICATE_TOO_OLD, 8, sent(9, 0, 1, 1));
  }

  /** The second sequence is so far ahead that it looks old: other partitions were busy. */
  @ParameterizedTest
  @ValueSource(ints = {1, 1_200_000_000})
  void aSequenceInAGapIsNeverReportedAsWritten(int sequence) {
    for (int i = 0; i < 7; i++) {
      assertAppended(i, sent(9, 0, 2 * i, 1).toBuilder().setSequenceGaps(true).build());
    }
    AppendBatch unseen = sent(9, 0, sequence, 1).toBuilder().setSequenceGaps(true).build();
    assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 13, unseen);
  }

  @Test
  void aGapIsRefused() {
    assertAppended(0, sent(9, 0, 0, 3));
    assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 3, sent(9, 0, 4, 1));
  }

  @Test
  void theSameFirstSequenceWithAnotherCountIsNoRepeat() {
    assertAppended(0, sent(9, 0, 0, 3));
    assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 3, sent(9, 0, 0, 2));
    assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 3, sent(9, 0, 0, 4));
  }

  @Test
  void aLowerEpochIsFenced() {
    assertAppended(0, sent(9, 2, 0, 1));
    AppendOutcome outcome = assertNothingAppended(sent(9, 1, 1, 1));
    assertThat(outcome.getError()).isEqualTo(ErrorReason.ERROR_REASON_PRODUCER_FENCED);
    assertThat(outcome.getCurrentEpoch()).isEqualTo(2);
    assertThat(assertNothingAppended(sent(9, 1, -1, 1)).getError())
        .isEqualTo(ErrorReason.ERROR_REASON_PRODUCER_FENCED);
  }

  @Test
  void aHigherEpochBeginsAtZeroAndForgetsTheLowerOnesBatches() {
    assertAppended(0, sent(9, 0, 0, 4));
    assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 0, sent(9, 1, 4, 1));
    assertAppended(4, sent(9, 1, 0, 4));
    assertAppended(8, sent(9, 1, 4, 1));
  }

  @Test
  void anUnknownProducerMayBeginAnywhere() {
    assertAppended(0, sent(9, 3, 4711, 1));
    assertAppended(1, sent(9, 3, 4712, 1));
  }

  @Test
  void partitionsAndProducersAreIndependent() {
    assertAppended(0, sent(9, 0, 0, 1));
    assertAppended(1, sent(10, 0, 0, 1));
    assertThat(machine.append(P1, sent(9, 0, 0, 1)).getFirstOffset()).isZero();
    assertAppended(2, sent(9, 0, 1, 1));
  }

  @Test
  void afterTheLargestSequenceComesZero() {
    assertAppended(0, sent(9, 0, Integer.MAX_VALUE - 1, 2));
    assertAppended(2, sent(9, 0, 0, 1));
    assertThat(assertNothingAppended(sent(9, 0, Integer.MAX_VALUE - 1, 2)).getDuplicate()).isTrue();
  }

  @Test
  void aBatchMayReachAcrossTheLargestSequence() {
    assertAppended(0, sent(9, 0, Integer.MAX_VALUE, 3));
    assertThat(assertNothingAppended(sent(9, 0, Integer.MAX_VALUE, 3)).getDuplicate()).isTrue();
    assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 2, sent(9, 0, 3, 1));
    for (int i = 0; i < 5; i++) {
      assertAppended(3 + i, sent(9, 0, 2 + i, 1));
    }
    assertRefused(ErrorReason.ERROR_REASON_DUPLICATE_TOO_OLD, 7, sent(9, 0, Integer.MAX_VALUE, 3));
  }

  @Test
  void withoutASequenceNothingIsADuplicate() {
    assertAppended(0, sent(9, 0, -1, 1));
    assertAppended(1, sent(9, 0, -1, 1));
    assertAppended(2, sent(0, 0, 5, 1));
    assertAppended(3, sent(0, 0, 5, 1));
    assertThat(StoreRows.of(machine.store, Table.PRODUCERS)).isEmpty();
  }

  @Test
  void afterAFailedBatchTheLaterOnesInFlightFailToo() {
    assertAppended(0, sent(9, 0, 0, 1));
    assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 1, sent(9, 0, 2, 1));
    assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 1, sent(9, 0, 3, 1));
    assertAppended(1, sent(9, 0, 1, 1));
    assertAppended(2, sent(9, 0, 2, 1));
  }

  @Test
  void commandsOfOneEntrySeeEachOther() {
    machine.apply(
        Machine.command(
            5,
            Machine.of(P0, sent(9, 0, 0, 2)),
            Machine.of(P1, sent(9, 0, 0, 1)),
            Machine.of(P0, sent(9, 0, 2, 1)),
            Machine.of(P0, sent(9, 0, 0, 2))));
    assertThat(machine.reader(P0).state().getNextOffset()).isEqualTo(3);
    assertThat(machine.heard).containsExactly("t7-0 0..3", "t7-1 0..1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aProducerIdleForADayIsForgottenByLogTime(boolean aMillisecondEarly) {
    assertAppended(0, sent(9, 0, 0, 1));
    passADay();
    machine.timeMs += Producers.STEP_MS_MAX - (aMillisecondEarly ? 1 : 0);
    if (aMillisecondEarly) {
      assertRefused(ErrorReason.ERROR_REASON_SEQUENCE_GAP, 1, sent(9, 0, 50, 1));
    } else {
      assertAppended(4, sent(9, 0, 50, 1));
    }
  }

  /** Advances a day except for its last step. Another producer appends after each step. */
  private void passADay() {
    for (int i = 1; i < Producers.IDLE_MS_MAX / Producers.STEP_MS_MAX; i++) {
      machine.timeMs += Producers.STEP_MS_MAX;
      assertAppended(machine.reader(P0).state().getNextOffset(), sent(0, 0, Sequences.NONE, 1));
    }
  }

  /** The leader's clock is off by days. A batch retried at that moment used to be stored twice. */
  @Test
  void aLeaderWhoseClockJumpsForgetsNoProducer() {
    assertAppended(0, sent(9, 0, 0, 1));
    machine.timeMs += 10 * Producers.IDLE_MS_MAX;
    assertAppended(1, sent(8, 0, 0, 1));
    machine.timeMs += 10 * Producers.IDLE_MS_MAX;

    AppendOutcome repeat = assertNothingAppended(sent(9, 0, 0, 1));
    assertThat(repeat.getDuplicate()).isTrue();
    assertThat(repeat.getFirstOffset()).isZero();
  }

  @Test
  void newProducersDeleteTheRowsOfExpiredOnesAFewAtATime() {
    open(-1, 1, 200);
    passADay();
    machine.timeMs += Producers.STEP_MS_MAX;

    open(2, 1_000, 1);
    assertThat(StoreRows.of(machine.store, Table.PRODUCERS)).hasSizeBetween(130, 200);
    open(2, 1_001, 99);
    assertThat(StoreRows.of(machine.store, Table.PRODUCERS)).hasSize(100);
    assertThat(StoreRows.of(machine.store, Table.PRODUCER_USERS))
        .as("the second user, and the position of the sweep")
        .hasSize(2);
  }

  @Test
  void aProducerIsForgottenOnlyAfterTheMaximumOfOthersHaveAppended() {
    int max = Producers.COUNT_MAX;
    open(-1, 1, max);
    machine.reopen();
    open(-1, max + 1, max);
    assertThat(append(firstBatch(-1, 1)).getDuplicate()).isTrue();

    AppendBatch active = firstBatch(-1, 2).toBuilder().setFirstSequence(1).build();
    assertAppended(2L * max, active);
    assertThat(append(firstBatch(-1, 2L * max)).getDuplicate()).isTrue();
    assertAppended(2L * max + 1, firstBatch(-1, 3));
    assertThat(append(active).getDuplicate()).isTrue();
  }

  @Test
  void aUserWithManyProducersLosesOnlyItsOwnAndItsRowsAreBounded() {
    open(1, 1, 1);
    open(2, 2, 4 * Producers.COUNT_MAX);

    assertThat(StoreRows.of(machine.store, Table.PRODUCERS))
        .hasSizeLessThan(3 * Producers.COUNT_MAX);
    assertThat(append(firstBatch(1, 1)).getDuplicate()).isTrue();
  }

  @Test
  void theUserWithTheMostProducersLosesNoneToAnotherUser() {
    open(1, 1, 6_000);
    open(2, 6_001, 5_000);

    assertThat(append(firstBatch(1, 1)).getDuplicate()).isTrue();
  }

  @Test
  @Tag("campaign")
  void theHeapDoesNotGrowWithTheNumberOfProducers(@TempDir Path folder) {
    try (Store store = RocksStore.open(folder, RocksSettings.defaults(), (what, cause) -> {})) {
      long before = Machine.liveHeap();
      Machine real = new Machine(store);
      List<PartitionId> all = IntStream.range(0, 25).mapToObj(i -> new PartitionId(7, i)).toList();
      all.forEach(partition -> open(real, partition, 1, 1, Producers.COUNT_MAX));
      assertThat(Machine.liveHeap() - before).isLessThan(40 << 20);

      real.reopen();
      assertThat(all).allMatch(one -> real.append(one, firstBatch(1, 1)).getDuplicate());
      assertThat(Machine.liveHeap() - before).as("after a restart").isLessThan(40 << 20);
      assertThat(real.append(P0, firstBatch(1, 2)).getDuplicate()).isTrue();
    }
  }

  private static AppendBatch firstBatch(long user, long producer) {
    return sent(producer, 0, 0, 1).toBuilder().setOwner(user).build();
  }

  private void open(long user, long firstId, int count) {
    open(machine, P0, user, firstId, count);
  }

  /** Each of a user's new producers appends one batch. */
  private static void open(Machine on, PartitionId partition, long user, long firstId, int count) {
    for (long from = firstId; from < firstId + count; from += 1_000) {
      on.apply(
          Machine.command(
              on.timeMs,
              LongStream.range(from, Math.min(from + 1_000, firstId + count))
                  .mapToObj(id -> Machine.of(partition, firstBatch(user, id)))
                  .toArray(PartitionCommand[]::new)));
      on.announced.clear();
    }
  }

  @Test
  void anIdFromBeforeLoginsBelongsToTheFirstUserWhoPublishesWithIt() {
    assertAppended(0, sent(7, 0, 0, 1));
    assertAppended(1, sent(7, 0, 1, 1).toBuilder().setOwner(1).build());
    assertRefused(
        ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER,
        0,
        sent(7, 0, 1, 1).toBuilder().setOwner(2).build());
  }
}
