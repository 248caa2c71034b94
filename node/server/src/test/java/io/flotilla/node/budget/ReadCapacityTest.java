package io.flotilla.node.budget;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadCapacityTest {

  private final ReadCapacity capacity = ReadCapacity.of(() -> 16 << 20);
  private final List<Integer> granted = new ArrayList<>();

  @Test
  void aResponseAboveTheLimitGoesAloneAndSmallerOnesDoNotOvertakeIt() {
    var first = request(3);
    var second = request(4);
    var large = request(15);
    request(1);
    assertThat(granted).containsExactly(3, 4);

    first.close();
    assertThat(granted).containsExactly(3, 4);
    second.close();
    assertThat(granted).containsExactly(3, 4, 15);
    large.close();
    assertThat(granted).containsExactly(3, 4, 15, 1);
  }

  @Test
  void aFetchThatEndsWhileItWaitsLetsTheNextOneGo() {
    request(3);
    var large = request(15);
    request(1);

    large.close();

    assertThat(granted).containsExactly(3, 1);
  }

  @Test
  void aConnectionLeavesHalfOfTheCapacityToTheOthers() {
    request(8);
    request(1);

    assertThat(granted).containsExactly(8);
    assertThat(capacity.newConnection().served().tryAcquire(8 << 20, 0)).isNotNull();
    assertThat(capacity.newConnection().served().tryAcquire(1 << 20, 0)).isNull();
  }

  @Test
  void aFastReaderOvertakesASlowOneButNotForEver() {
    var fast = request(8);
    var slow = capacity.served().request(8 << 20, 2, () -> {});

    for (int reads = 1; reads < 1_000; reads++) {
      var next = request(8);
      fast.close();
      assertThat(next.isGranted()).isTrue();
      fast = next;
    }
    request(8);
    fast.close();

    assertThat(slow.isGranted()).isTrue();
  }

  private ReadCapacity.Permit request(int mebibytes) {
    return capacity.served().request(mebibytes << 20, () -> granted.add(mebibytes));
  }

  @Test
  void aReaderThatGivesUpKeepsItsPlaceForOneRequest() {
    var holder = request(15);
    var polling = capacity.newConnection().served();
    polling.request(15 << 20, () -> {}).close();
    var patient = request(15);
    assertThat(polling.tryAcquire(15 << 20, 0)).isNull();
    var again = polling.request(15 << 20, () -> {});
    polling.request(15 << 20, () -> {});

    holder.close();
    assertThat(again.isGranted()).isTrue();
    again.close();
    assertThat(patient.isGranted()).isTrue();
  }
}
