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
    StringBuilder printed = new StringBuilder();
    for (int round = 0; round < ROUNDS; round++) {
      String[] command = (FILL + cluster.servers()).split(" ", -1);
      printed.append(Script.in(NodeProcess.home()).run(Duration.ofMinutes(2), command).output());
      assertThat(cluster.node(1).isRunning()).as("the node runs after:%n%s", printed).isTrue();
    }
    assertThat(printed).contains("the disk of node 1 is full");

    cluster.restart(1);

    cluster.awaitLeader("fill", 0);
  }
}
