package io.flotilla.node.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import io.flotilla.node.core.Seeds;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every point restores what was committed then, under any faults. Each check finds a bug. */
class BackupSimulationTest {
  private static final int SEEDS = Boolean.getBoolean("flotilla.night") ? 300 : 4;
  private static final int MUTANT_SEEDS_MAX = 100;

  @Test
  void everyPointRestoresWhatWasCommittedThen() {
    Seeds.some(SEEDS).forEach(seed -> BackupSimulation.run(seed, null));
  }

  /** With this seed, a topic is compacted, and then a recovery undoes its setting. */
  @Test
  void aLogThatIsNoLongerCompactedIsRestoredWithItsGaps() {
    BackupSimulation.run(1_000_298, null);
  }

  /** With this seed, the bucket fails while the standby moves on to a point of another copy. */
  @Test
  void aStandbyThatCannotMoveOnImportsNothingOfTheNextPoint() {
    BackupSimulation.run(2_000_700, null);
  }

  /** With this seed, a replica lacks the batch with the log start while the partition lags. */
  @Test
  void noPointEndsWithinABatch() {
    BackupSimulation.run(4_002_478, null);
  }

  @Test
  void everyRestoreAndPromotionHasTheTransactionsOfOneInstant() {
    Seeds.some(SEEDS / 4).forEach(seed -> BankSimulation.run(seed, null));
  }

  /** One for each invariant; all at night. */
  static Stream<Mutant> mutants() {
    Set<Invariant> covered = EnumSet.noneOf(Invariant.class);
    return Stream.of(Mutant.values())
        .filter(one -> covered.add(one.breaks) || Boolean.getBoolean("flotilla.night"));
  }

  @ParameterizedTest
  @MethodSource("mutants")
  void eachMutantBreaksItsInvariant(Mutant mutant) {
    assertThat(LongStream.range(0, MUTANT_SEEDS_MAX).anyMatch(seed -> isFound(seed, mutant)))
        .isTrue();
  }

  private static boolean isFound(long seed, Mutant mutant) {
    try {
      if (mutant.breaks == Invariant.ONE_INSTANT) {
        BankSimulation.run(seed, mutant);
      } else {
        BackupSimulation.run(seed, mutant);
      }
      return false;
    } catch (Invariant.Violation | IllegalStateException e) {
      return Throwables.getRootCause(e) instanceof Invariant.Violation violation
          && violation.invariant == mutant.breaks;
    }
  }
}
