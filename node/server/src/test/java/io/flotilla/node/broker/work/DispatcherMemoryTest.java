package io.flotilla.node.broker.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.budget.Budget;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.metrics.NodeMeters;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class DispatcherMemoryTest {
  private static final long KEY_BYTES = 4 << 20;

  private final DispatcherMemory memory = new DispatcherMemory(KEY_BYTES, KEY_BYTES);

  @AutoClose
  private final Budget budget =
      new Budget(new Budget.Limits(4 * KEY_BYTES, 4, 1, 2), new NodeMeters(), Time.SYSTEM);

  private DispatcherMemory.Share share(String user, String group) {
    return memory.share(user, group, budget.user(user, () -> {}).hold(Pool.HEAP));
  }

  /** Adds keys until there is no room, or until the limit. Returns their bytes. */
  private static long fill(DispatcherMemory.Share share, long limit) {
    long bytes = 0;
    while (bytes < limit && share.resizeKeys(bytes + 1024)) {
      bytes += 1024;
    }
    return bytes;
  }

  @Test
  void groupsThatCameFirstMustGiveALaterOneItsShare() {
    var first = share("", "first");
    var second = share("", "second");
    long most = fill(first, KEY_BYTES);
    assertThat(first.mustYield()).isFalse();

    fill(second, KEY_BYTES);
    assertThat(second.mustYield()).isFalse();
    assertThat(first.mustYield()).isTrue();
    first.close();

    assertThat(fill(second, most / 2)).isGreaterThanOrEqualTo(most / 2);
    assertThat(fill(first, KEY_BYTES)).isBetween(most * 49 / 100, most * 51 / 100);
  }

  @Test
  void aUserGainsNothingByManyGroups() {
    var many = IntStream.range(0, 100).mapToObj(i -> share("eve", "group-" + i)).toList();
    many.forEach(one -> fill(one, 40 << 10));
    var ada = share("ada", "billing");

    fill(ada, KEY_BYTES);
    while (!ada.resizeKeys(KEY_BYTES / 3)) {
      many.stream().filter(DispatcherMemory.Share::mustYield).findFirst().orElseThrow().close();
    }

    assertThat(ada.mustYield()).isFalse();
  }

  @Test
  void storedLeasesThatDoNotFitAreChargedToTheirUserUntilTheyDo() {
    var loaded = share("eve", "first");
    loaded.requireKeys(2 * KEY_BYTES);
    assertThat(budget.held(Pool.HEAP)).isBetween(2 * KEY_BYTES - 8_192, 2 * KEY_BYTES);
    assertThatThrownBy(() -> share("eve", "second").requireKeys(2 * KEY_BYTES))
        .isInstanceOf(FlotillaException.class);
    assertThat(share("ada", "billing").resizeKeys(KEY_BYTES / 4)).isTrue();

    loaded.requireKeys(KEY_BYTES / 4);
    assertThat(budget.held(Pool.HEAP)).isZero();
  }
}
