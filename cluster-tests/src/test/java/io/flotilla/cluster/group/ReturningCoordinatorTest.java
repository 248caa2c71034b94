package io.flotilla.cluster.group;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.proto.v1.DescribeGroupRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Ten seconds after a node has started, its coordinators return to it. A new leader begins all
 * session timeouts again, so that must not happen while one runs. Here the timeout is longer than
 * those ten seconds, so that they always meet.
 */
@Tag("campaign")
class ReturningCoordinatorTest {
  @RegisterExtension static final TestCluster cluster = TestCluster.of(3);

  @Test
  void aCoordinatorReturnsToItsNodeOnlyAfterAKilledMemberHasExpired() {
    cluster.createTopic("orders", 2);
    try (Members members = new Members(cluster, "billing", "orders", 2)) {
      MemberProcess victim = members.start("victim", "sessionMs=15000");
      MemberProcess survivor = members.start("survivor", "sessionMs=15000");
      members.awaitShared(victim, survivor);
      int preferred = coordinator();
      cluster.restart(preferred);
      cluster.awaitReady();
      int interim = coordinator();
      assertThat(interim).isNotEqualTo(preferred);

      long killed = victim.kill();
      members.awaitShared(survivor);

      System.out.printf("taken over after %d ms%n", (System.nanoTime() - killed) / 1_000_000);
      assertThat(coordinator()).as("the leader that saw the member die").isEqualTo(interim);
      Await.until("the coordinator returns", SOON, () -> coordinator() != interim);
    }
  }

  private static int coordinator() {
    var request = DescribeGroupRequest.newBuilder().setGroup("billing").build();
    return cluster.anyWire().groups().describeGroup(request).getGroup().getCoordinatorNode();
  }
}
