package io.flotilla.cluster;

import io.flotilla.cluster.harness.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A leader is paused for a while, as in a long JVM pause, and is no longer the leader when it
 * resumes. No connection breaks.
 */
@Tag("campaign")
class PausedLeaderTest {
  @RegisterExtension static final TestCluster cluster = TestCluster.of(3);

  @Test
  void clientsLeaveALeaderThatHangs() {
    DeposedLeader.isLeft(cluster, "paused leader", cluster::pause, cluster::resume);
  }
}
