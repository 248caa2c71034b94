package io.flotilla.node.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RecentEntriesTest {
  private static final long MS = 1_000_000;

  @Test
  void theEntriesOfHalfASecondCountAndAreThenForgotten() {
    RecentEntries recent = new RecentEntries();
    for (long ms = -2_000; ms < 2_000; ms++) {
      recent.applied(ms * MS);
      assertThat(recent.count(ms * MS)).isBetween((int) Math.min(500, ms + 2_001), 625);
    }
    assertThat(recent.count(2_625 * MS)).isZero();
  }
}
