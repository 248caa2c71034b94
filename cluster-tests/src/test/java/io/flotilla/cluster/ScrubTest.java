package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Corruption;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Verdict;
import io.flotilla.cluster.workload.Workload;
import io.flotilla.node.core.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A disk corrupts events that no client reads. They are found and repaired before one does. */
@Tag("long")
class ScrubTest {
  private static final int SOME = 500;

  @RegisterExtension
  static final TestCluster cluster =
      TestCluster.of(3).with("partitions: {scrub-interval: 2s, scrub-bytes-per-second: 64MiB}");

  @Test
  void corruptionOnOneNodeIsRepairedFromTheOthersWhilePublishingContinues() throws Exception {
    cluster.createTopic("ledger", 1);
    long seed = Seeds.next("ScrubTest");
    try (Workload workload = Workload.startLight(cluster.servers(), "ledger", seed)) {
      workload.awaitAcknowledged(SOME, SOON);
      int node = cluster.awaitLeader("ledger", 0);
      cluster.terminate(node);
      Corruption.flipOneBitOfEvents(cluster.node(node).folder());

      cluster.start(node);

      cluster.awaitReady();
      Await.until(
          "node " + node + " hears that it is damaged, and is rebuilt",
          SOON,
          () -> told(node, "local replica is damaged") && told(node, "rebuild is complete"));
      workload.awaitAcknowledged(SOME, SOON);
      cluster.awaitWhole();
      Verdict.sound(cluster, workload);
    }
    cluster.flotilla("verify", "ledger").succeeded();
  }

  private static boolean told(int node, String what) throws IOException {
    return Files.readString(cluster.node(node).log()).contains(what);
  }
}
