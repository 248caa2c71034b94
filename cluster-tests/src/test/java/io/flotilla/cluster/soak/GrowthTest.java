package io.flotilla.cluster.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The soak test's rule finds leaks, and accepts what healthy nodes do. */
class GrowthTest {
  private static boolean grows(IntToDoubleFunction series) {
    return Growth.of(IntStream.range(0, 300).mapToDouble(series).toArray()).keepsGrowing(10);
  }

  @Test
  void aLeakFailsEvenBelowALargerSawtooth() {
    assertThat(grows(time -> 0.1 * time)).isTrue();
    assertThat(grows(time -> 0.1 * time + 5 * (time % 23))).isTrue();
  }

  @Test
  void aBacklogThatBeginsLateFails() {
    assertThat(grows(time -> Math.max(0, time - 200))).isTrue();
  }

  @Test
  void aSawtoothAPeakAndNoisePass() {
    assertThat(grows(time -> 5 * (time % 23))).isFalse();
    assertThat(grows(time -> time > 270 ? 1_000 : 0)).isFalse();
    assertThat(grows(time -> 0.01 * time)).isFalse();
  }

  @Test
  void aCacheThatFillsAndABacklogThatDrainsPass() {
    assertThat(grows(time -> Math.min(time, 130))).isFalse();
    assertThat(grows(time -> 300 - time)).isFalse();
  }
}
