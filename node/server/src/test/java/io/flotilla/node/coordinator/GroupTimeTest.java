package io.flotilla.node.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.model.ManualTime;
import io.flotilla.node.model.TrustedTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * A node whose clock is weeks off from the start uses the others' time for timestamps and expiry.
 */
class GroupTimeTest {

  private static final Duration WEEK = Duration.ofDays(7);
  private static final long NOW = 1_000 * WEEK.toMillis();
  private static final Set<Integer> NODES = Set.of(1, 2, 3);

  private final ManualTime here = new ManualTime(NOW);
  private final Map<Integer, Long> others = new HashMap<>(Map.of(2, NOW + 4, 3, NOW + 9));

  private GroupTime time() {
    return new GroupTime(new TrustedTime(1, here, () -> others), here);
  }

  @Test
  void aNodeWhoseClockIsWrongFromTheStartUsesTheOthersTime() {
    for (long wrong : List.of(NOW + 3 * WEEK.toMillis(), NOW - 3 * WEEK.toMillis())) {
      here.setUnixMs(wrong);
      GroupTime time = time();
      time.agree(NODES);
      assertThat(time.isAgreed()).isTrue();
      assertThat(time.unixMs()).isBetween(NOW, NOW + 9);
    }
  }

  @Test
  void slowReportsCountAsLagButAWrongClockDoesNot() {
    others.putAll(Map.of(2, NOW - 400, 3, NOW - 700));
    GroupTime time = time();
    time.agree(NODES);
    assertThat(time.lagMs()).isEqualTo(400);

    here.setUnixMs(NOW + WEEK.toMillis());
    assertThat(time.lagMs()).isZero();
  }

  @Test
  void noTimeIsAgreedUntilAMajorityHasReportedItsClock() {
    others.clear();
    GroupTime time = time();
    time.agree(NODES);
    assertThat(time.isAgreed()).isFalse();
    assertThat(time.unixMs()).as("it stamps by its own").isEqualTo(NOW);

    others.put(2, NOW + 4);
    time.agree(NODES);
    assertThat(time.isAgreed()).isTrue();
  }

  @Test
  void theMonotonicClockIsUsedWhileTooFewNodesReport() {
    GroupTime time = time();
    time.agree(NODES);
    long agreed = time.unixMs();

    here.setUnixMs(NOW + WEEK.toMillis());
    here.pass(Duration.ofSeconds(5));
    assertThat(time.unixMs()).isEqualTo(agreed + 5_000);
    others.clear();
    time.agree(NODES);
    assertThat(time.unixMs()).as("what was agreed on stands").isEqualTo(agreed + 5_000);
  }

  @Test
  void aSingleNodeUsesItsOwnClockUnlessItJumps() {
    GroupTime time = time();
    here.setUnixMs(NOW + WEEK.toMillis());
    time.agree(Set.of(1));
    assertThat(time.unixMs()).isEqualTo(NOW);
  }
}
