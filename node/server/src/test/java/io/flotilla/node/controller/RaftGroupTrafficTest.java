package io.flotilla.node.controller;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.flotilla.node.model.ManualTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A group's write rate is an average, which a new metadata leader soon learns. */
class RaftGroupTrafficTest {

  private static final Set<Long> GROUPS = Set.of(1000L, 1001L);

  private final ManualTime time = new ManualTime();
  private final Map<Long, RaftGroupBytes> told = new HashMap<>();
  private final RaftGroupTraffic traffic = new RaftGroupTraffic(() -> told, time);
  private long appended = 1L << 40;

  private void seconds(int count, long bytesEach) {
    for (int i = 0; i < count; i++) {
      time.pass(Duration.ofSeconds(1));
      appended += bytesEach;
      told.put(1000L, new RaftGroupBytes(77, appended, Map.of()));
      traffic.sample(GROUPS, false);
    }
  }

  private double written(long group) {
    return requireNonNull(traffic.uses().get(group)).written();
  }

  @Test
  void theRateIsKnownAfterSecondsAndPeaksHardlyChangeIt() {
    seconds(1, 1_000);
    assertThat(traffic.isKnown()).isFalse();
    seconds(3, 1_000);
    assertThat(traffic.isKnown()).isTrue();
    assertThat(written(1000)).isCloseTo(1_000, within(1.0));
    seconds(1_200, 1_000);
    assertThat(written(1000)).isCloseTo(1_000, within(1.0));

    seconds(60, 3_000);
    assertThat(written(1000)).isBetween(1_001.0, 1_300.0);
    seconds(3_600, 3_000);
    assertThat(written(1000)).isCloseTo(3_000, within(60.0));
  }

  @Test
  void anUnresponsiveNodeKeepsItsLastValuesAndRemovedGroupsHaveNone() {
    told.put(1001L, new RaftGroupBytes(99, 100, Map.of()));
    seconds(70, 1_000);
    told.remove(1001L);
    seconds(70, 1_000);
    assertThat(traffic.uses().get(1001L)).isEqualTo(new RaftGroupTraffic.Use(99, 0));
    time.pass(Duration.ofSeconds(70));
    traffic.sample(Set.of(1000L), false);
    assertThat(traffic.uses()).containsOnlyKeys(1000L);
  }
}
