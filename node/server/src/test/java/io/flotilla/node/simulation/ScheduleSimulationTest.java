package io.flotilla.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.simulation.ScheduleSimulation.Mutant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Scheduled events under faults. {@code -Dflotilla.schedule.seeds} sets the number of runs. */
class ScheduleSimulationTest {

  private static final int SEEDS = Integer.getInteger("flotilla.schedule.seeds", 60);

  @Test
  void anEventIsPublishedOnceAndNotEarlyOrCancelled() {
    List<Integer> published = new ArrayList<>();
    for (int seed = 0; seed < SEEDS; seed++) {
      ScheduleSimulation simulation = new ScheduleSimulation(seed, Mutant.NONE);
      assertThatCode(() -> published.add(simulation.run()))
          .as("seed %d", seed)
          .doesNotThrowAnyException();
    }
    assertThat(published).allMatch(events -> events > 5);
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void eachMutantIsFound(Mutant mutant) {
    assertThatThrownBy(
            () ->
                IntStream.range(0, SEEDS)
                    .forEach(seed -> new ScheduleSimulation(seed, mutant).run()))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(mutant == Mutant.REBUILDS_WITHOUT_THE_ROWS ? "replicas agree" : "D1");
  }
}
