package io.flotilla.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.task.Slots;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class InFlightBytesTest {

  private final Slots node = new Slots(200);
  private final InFlightBytes bytes = new InFlightBytes(new Slots(100), node);
  private final List<String> signals = new ArrayList<>();

  @Test
  void bytesBeyondTheLimitAreRefused() {
    assertThat(bytes.tryTake("", 60)).isTrue();
    assertThat(bytes.tryTake("", 60)).isFalse();

    bytes.giveBack("", 60);

    assertThat(bytes.tryTake("", 60)).isTrue();
  }

  @Test
  void aSingleBatchLargerThanTheLimitIsAccepted() {
    assertThat(bytes.tryTake("", 1_000)).isTrue();
    assertThat(bytes.tryTake("", 1)).isFalse();
  }

  @Test
  void aWaiterIsSignalledOnceWhenHalfIsFree() {
    bytes.tryTake("", 40);
    bytes.tryTake("", 60);

    bytes.awaitCapacity("", 1, () -> signals.add("room"));
    bytes.giveBack("", 40);
    assertThat(signals).isEmpty();
    bytes.giveBack("", 60);
    bytes.giveBack("", 0);

    assertThat(signals).hasSize(1);
  }

  @Test
  void aUserWithManyPartitionsGetsHalfOfTheNode() {
    int taken = 0;
    while (new InFlightBytes(new Slots(100), node).tryTake("mallory", 10)) {
      taken += 10;
    }

    assertThat(taken).isEqualTo(100);
    assertThat(bytes.tryTake("mallory", 10)).isFalse();
    assertThat(bytes.partition().used()).isZero();
    assertThat(bytes.tryTake("victor", 50)).isTrue();
  }

  @Test
  void aUserWaitsOnlyForItsOwnShare() {
    bytes.tryTake("mallory", 50);
    bytes.tryTake("victor", 25);
    bytes.awaitCapacity("mallory", 10, () -> signals.add("mallory"));
    bytes.awaitCapacity("victor", 10, () -> signals.add("victor"));

    bytes.giveBack("victor", 15);
    assertThat(signals).containsExactly("victor");
    bytes.giveBack("mallory", 30);
    assertThat(signals).containsExactly("victor", "mallory");
  }
}
