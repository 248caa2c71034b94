package io.flotilla.node.simulation.work;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.Seeds;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A work group loses nothing and keeps each key's order, under any faults. Each check finds a bug.
 */
class WorkSimulationTest {
  private static final int SEEDS = Boolean.getBoolean("flotilla.night") ? 2_000 : 10;
  private static final int MUTANT_SEEDS_MAX = 50;

  @Test
  void everyEventIsSettledOnceAndInTheOrderOfItsKey() {
    Seeds.some(SEEDS).forEach(seed -> WorkSimulation.run(seed, null));
  }

  @ParameterizedTest
  @EnumSource
  void eachMutantBreaksItsInvariant(Mutant mutant) {
    assertThat(LongStream.range(0, MUTANT_SEEDS_MAX).anyMatch(seed -> isFound(seed, mutant)))
        .isTrue();
  }

  private static boolean isFound(long seed, Mutant mutant) {
    try {
      WorkSimulation.run(seed, mutant);
      return false;
    } catch (Invariant.Violation violation) {
      return violation.invariant == mutant.breaks;
    }
  }
}
