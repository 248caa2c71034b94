package io.flotilla.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Preferred-leader election waits for all followers and consumers, but not forever. */
class TransferDelayTest {
  private final TransferDelay delay = new TransferDelay(Duration.ofSeconds(10), second(0));

  private static long second(int number) {
    return Duration.ofSeconds(number).toNanos();
  }

  @Test
  void aHealthyGroupWaitsForTheHoldTime() {
    assertThat(delay.check(true, false, second(9))).isFalse();
    assertThat(delay.check(true, false, second(10))).isTrue();
  }

  @Test
  void aFollowerThatIsBehindRestartsTheHoldTime() {
    assertThat(delay.check(false, false, second(12))).isFalse();
    assertThat(delay.check(true, false, second(21))).isFalse();
    assertThat(delay.check(true, false, second(22))).isTrue();
  }

  @Test
  void aDeadFollowerDelaysTheTransferByThreeHoldTimesAtMost() {
    assertThat(delay.check(false, false, second(29))).isFalse();
    assertThat(delay.check(false, false, second(30))).isTrue();
  }

  @Test
  void aSilentConsumerRestartsTheHoldTime() {
    assertThat(delay.check(true, true, second(48))).isFalse();
    assertThat(delay.check(true, false, second(57))).isFalse();
    assertThat(delay.check(true, false, second(58))).isTrue();
  }

  @Test
  void silentConsumersDelayTheTransferBySixHoldTimesAtMost() {
    assertThat(delay.check(false, true, second(59))).isFalse();
    assertThat(delay.check(false, true, second(60))).isTrue();
  }
}
