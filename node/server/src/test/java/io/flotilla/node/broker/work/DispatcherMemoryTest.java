package io.flotilla.node.broker.work;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DispatcherMemoryTest {
  private static final long KEY_BYTES = 4 << 20;

  private final DispatcherMemory memory = new DispatcherMemory(KEY_BYTES, KEY_BYTES);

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
    var first = memory.share("", "first");
    var second = memory.share("", "second");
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
    var many = IntStream.range(0, 100).mapToObj(i -> memory.share("eve", "group-" + i)).toList();
    many.forEach(one -> fill(one, 40 << 10));
    var ada = memory.share("ada", "billing");

    fill(ada, KEY_BYTES);
    while (!ada.resizeKeys(KEY_BYTES / 3)) {
      many.stream().filter(DispatcherMemory.Share::mustYield).findFirst().orElseThrow().close();
    }

    assertThat(ada.mustYield()).isFalse();
  }
}
