package io.flotilla.cluster;

import io.flotilla.cluster.harness.TestCluster;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A follower's disk fills faster than its leader learns of that. The margin is 32 MiB. */
@Tag("campaign")
class FastFillFollowerTest {
  private static final long MIB = 1 << 20;

  @RegisterExtension
  static final TestCluster cluster =
      TestCluster.of(3)
          .onDisks(1024 * MIB)
          .with("disk: {reject-free-percent: 0, reject-free-bytes-min: 32MiB, reserve-bytes: 0}");

  @Test
  void theFollowerPausesAndGoesOn() throws IOException {
    int follower = cluster.createTopic("fill", 1).getPartitions(0).getReplicas(2);
    cluster.awaitLeader("fill", 0);
    cluster.disk(follower).fill(100 * MIB);

    FastFillTest.fill(cluster, follower);
    cluster.disk(follower).free();

    cluster.awaitCaughtUp();
  }
}
