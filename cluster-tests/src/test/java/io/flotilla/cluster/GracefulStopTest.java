package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node is asked to stop while another one hangs. */
@Tag("long")
@Tag("alone") // It asserts a duration.
class GracefulStopTest {

  /**
   * Docker allows ten seconds. In the worst case two go to a leadership transfer to the hung node,
   * three to its calls, and three until Ratis drops its connection.
   */
  private static final Duration STOP_MAX = Duration.ofMillis(9_500);

  /** The wait for other nodes is off, so that only the stop is measured. */
  @RegisterExtension
  static final TestCluster cluster = TestCluster.of(3).with("raft.stop-wait-max: 0s");

  @Test
  void aNodeStopsInTimeWhileAnotherHangs() {
    cluster.createTopic("calm", 3);
    cluster.awaitReady();
    cluster.pause(3);

    Duration took = cluster.terminate(1);
    System.out.printf("node 1 stopped beside one that hangs after %d ms%n", took.toMillis());
    assertThat(took).isLessThan(STOP_MAX);

    cluster.resume(3);
    cluster.start(1);
    cluster.awaitReady();
  }
}
