package io.flotilla.cluster.group;

import static io.flotilla.junit.Timeouts.SOON;

import io.flotilla.cli.bench.Spread;
import io.flotilla.cluster.harness.TestCluster;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the time from the SIGKILL of one of two members until the other consumes its partitions.
 * Each run uses a new group with default settings.
 */
public final class TakeoverFigures {
  private static final int PARTITIONS = 6;
  private static final int TIMES = 7;

  private TakeoverFigures() {}

  /** Prints a line. */
  public static void run(TestCluster cluster) {
    List<Long> all = new ArrayList<>();
    for (int i = 0; i < TIMES; i++) {
      String topic = "takeover-" + i;
      cluster.createTopic(topic, PARTITIONS);
      try (Trickle trickle = new Trickle(cluster, topic, PARTITIONS);
          Members members = new Members(cluster, topic, topic, PARTITIONS)) {
        MemberProcess victim = members.startAt(cluster.server(1), "victim");
        MemberProcess survivor = members.startAt(cluster.server(2), "survivor");
        members.awaitShared(victim, survivor);
        members.awaitKeepingUp(SOON);
        List<Integer> theirs = victim.partitions();
        all.add(members.awaitConsumedAgain(theirs, victim.kill(), SOON, survivor));
      }
    }
    Spread spread = Spread.of(all.stream().mapToDouble(Long::doubleValue));
    System.out.printf(
        "consumer killed: all of its partitions are consumed again after %.0f ms, median of %d;"
            + " %s%n",
        spread.median(), TIMES, all.stream().sorted().toList());
  }
}
