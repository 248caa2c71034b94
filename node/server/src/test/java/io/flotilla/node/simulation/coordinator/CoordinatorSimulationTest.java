package io.flotilla.node.simulation.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.simulation.coordinator.CoordinatorSimulation.Mutant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Coordinators under faults. {@code -Dflotilla.coordinator.seeds} sets the number of runs. */
class CoordinatorSimulationTest {
  private static final int SEEDS = Integer.getInteger("flotilla.coordinator.seeds", 30);

  @Test
  void sendsAndConsumerGroupsSurviveChangesOfLeader() {
    List<Long> resumed = new ArrayList<>();
    for (int seed = 0; seed < SEEDS; seed++) {
      var simulation = new CoordinatorSimulation(seed, Mutant.NONE);
      assertThatCode(() -> resumed.add(simulation.run()))
          .as("seed %d", seed)
          .doesNotThrowAnyException();
    }
    assertThat(resumed).as("jobs that a later leader delivered").allMatch(jobs -> jobs > 0);
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void eachMutantIsFound(Mutant mutant) {
    assertThatThrownBy(
            () ->
                IntStream.range(0, SEEDS)
                    .forEach(seed -> new CoordinatorSimulation(seed, mutant).run()))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(mutant.rule);
  }
}
