package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Publishers have more bytes in flight than the margin of a small disk, which is 40 MiB. */
@Tag("campaign")
class FastFillTest {
  private static final int ROUNDS = 3;
  private static final String FILL =
      "./flotilla bench publish --topic fill --random --compression none --size 100000"
          + " --producers 4 --in-flight 200 --warm-up 1s --duration 6s --server ";

  @RegisterExtension static final TestCluster cluster = TestCluster.of(1).onDisks(320L << 20);

  @Test
  void theyAreRefusedAndTheNodeGoesOn() {
    cluster.createTopic("fill", 6);

    fill(cluster, 1);
    cluster.restart(1);

    cluster.awaitLeader("fill", 0);
  }

  /** Publishes to the topic "fill" until that node's disk is full. The node must not stop. */
  static void fill(TestCluster nodes, int node) {
    String[] command = (FILL + nodes.servers()).split(" ", -1);
    StringBuilder printed = new StringBuilder();
    for (int round = 0; round < ROUNDS; round++) {
      printed.append(Script.in(NodeProcess.home()).run(Duration.ofMinutes(2), command).output());
      assertThat(nodes.node(node).isRunning()).as("the node runs after:%n%s", printed).isTrue();
    }
    assertThat(printed).contains("the disk of node " + node + " is full");
  }
}
