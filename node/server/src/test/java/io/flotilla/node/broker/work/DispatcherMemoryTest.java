package io.flotilla.node.broker.work;

import static org.assertj.core.api.Assertions.assertThat;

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
  void manySmallDispatchersStayWithinTheirUsersHalf() {
    long shared = 0;
    for (int i = 0; i < 1_000; i++) {
      shared += fill(memory.share("eve"), 32 << 10) - DispatcherMemory.OWN_KEY_BYTES;
    }

    assertThat(shared).isBetween(KEY_BYTES / 4, KEY_BYTES / 2);
    assertThat(fill(memory.share("ada"), KEY_BYTES)).isGreaterThan(KEY_BYTES / 8);
  }

  @Test
  void aLargeDispatcherDoesNotStopAnotherAndGivesAllBack() {
    DispatcherMemory.Share large = memory.share("");
    long most = fill(large, KEY_BYTES);
    DispatcherMemory.Share small = memory.share("");
    assertThat(fill(small, KEY_BYTES)).isBetween(32L << 10, 64L << 10);

    large.close();
    small.close();

    assertThat(fill(memory.share(""), KEY_BYTES)).isEqualTo(most);
  }
}
