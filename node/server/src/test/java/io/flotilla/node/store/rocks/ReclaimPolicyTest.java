package io.flotilla.node.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** On a disk of 2 TB with 3 GB of keys. */
class ReclaimPolicyTest {
  private static final long GB = 1_000_000_000;

  private static ReclaimPolicy free(int percent) {
    return new ReclaimPolicy(20 * GB * percent, 2_000 * GB);
  }

  @Test
  void filesNeedLessGarbageAsTheDiskFills() {
    assertThat(
            IntStream.of(90, 30, 20, 15, 10, -5).mapToObj(percent -> free(percent).garbageShare()))
        .containsExactly(0.55, 0.5, 0.25, 0.125, 1 / 32.0, 1 / 32.0);
  }

  @Test
  void theTrimsOfHalfAMinuteWaitOnlyWhileThereIsRoom() {
    assertThat(free(30).isUrgent(2 * GB, 3 * GB)).isFalse();
    assertThat(free(30).isUrgent(50 * GB, 3 * GB)).isTrue();
    assertThat(free(10).isUrgent(2 * GB, 3 * GB)).isTrue();
  }
}
