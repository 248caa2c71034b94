package io.flotilla.node.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class KeyQueuesTest {

  private static final int EVENTS = 5_000;

  @Test
  void shorterQueuesFreeMemoryButKeepEveryHead() {
    KeyQueues queues = new KeyQueues();
    for (long offset = 0; offset < EVENTS; offset++) {
      queues.add(offset, 1 + offset % 3);
    }
    long before = queues.bytes();

    assertThat(queues.shrink()).isTrue();

    assertThat(queues.bytes()).isLessThan(before / 2);
    assertThat(queues.headsBelow(EVENTS)).containsExactly(0L, 1L, 2L);
  }

  @Test
  void eachEventBecomesAHeadOnceAndInItsKeysOrderWheneverTheQueuesShrink() {
    Seeds.some(20).forEach(seed -> settleAll(new Random(seed)));
  }

  private static void settleAll(Random random) {
    KeyQueues queues = new KeyQueues();
    NavigableMap<Long, Long> open = new TreeMap<>(); // offset → key
    Map<Long, List<Long>> settled = new HashMap<>(); // key → offsets
    int keys = 1 + random.nextInt(20);
    long end = 0;
    for (int step = 0; step < 100 * EVENTS && (end < EVENTS || !open.isEmpty()); step++) {
      for (int more = random.nextInt(5); more > 0 && end < EVENTS; more--, end++) {
        long key = 1L + random.nextInt(keys);
        open.put(end, key);
        queues.add(end, key);
      }
      List<Long> heads = queues.headsBelow(end);
      assertThat(heads.stream().map(queues::keyOf)).doesNotHaveDuplicates();
      if (!heads.isEmpty()) {
        long head = heads.get(random.nextInt(heads.size()));
        settled.computeIfAbsent(queues.keyOf(head), key -> new ArrayList<>()).add(head);
        assertThat(open.remove(head)).isNotNull();
        queues.remove(head);
      }
      if (random.nextInt(500) == 0) {
        queues.shrink();
      }
      queues.regrow();
      long from = queues.refillFrom();
      if (from != KeyQueues.NONE && random.nextBoolean()) {
        long to = Math.min(end, from + 1 + random.nextInt(50));
        open.subMap(from, to).forEach((offset, key) -> queues.refill(from, offset, key));
        queues.refilled(from, to);
      }
    }

    assertThat(open).isEmpty();
    assertThat(settled.values()).allSatisfy(offsets -> assertThat(offsets).isSorted());
    assertThat(queues.bytes()).isZero();
  }
}
