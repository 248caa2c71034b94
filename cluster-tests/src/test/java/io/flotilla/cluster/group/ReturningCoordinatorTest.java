package io.flotilla.cluster.group;

import static io.flotilla.junit.Timeouts.SOON;
import static org.apache.kafka.clients.consumer.CloseOptions.GroupMembershipOperation.REMAIN_IN_GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.KafkaClients;
import io.flotilla.proto.v1.ConsumerGroup;
import io.flotilla.proto.v1.DescribeGroupRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CloseOptions;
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
  @RegisterExtension static final TestCluster cluster = TestCluster.of(3).withKafka();

  @Test
  void aCoordinatorReturnsToItsNodeOnlyAfterAKilledMemberHasExpired() {
    cluster.createTopic("orders", 2);
    try (Members members = new Members(cluster, "billing", "orders", 2)) {
      MemberProcess victim = members.start("victim", "sessionMs=15000");
      MemberProcess survivor = members.start("survivor", "sessionMs=15000");
      members.awaitShared(victim, survivor);
      int preferred = coordinator("billing");
      cluster.restart(preferred);
      cluster.awaitReady();
      int interim = coordinator("billing");
      assertThat(interim).isNotEqualTo(preferred);

      long killed = victim.kill();
      members.awaitShared(survivor);

      System.out.printf("taken over after %d ms%n", (System.nanoTime() - killed) / 1_000_000);
      assertThat(coordinator("billing"))
          .as("the leader that saw the member die")
          .isEqualTo(interim);
      Await.until("the coordinator returns", SOON, () -> coordinator("billing") != interim);
    }
  }

  /** Kafka's default session timeout, 45 s, is longer than balancing waits for a follower. */
  @Test
  void thatAlsoHoldsForAKafkaConsumerThatCouldNotLeave() {
    cluster.createTopic("payments", 1);
    var consumer = KafkaClients.consumer(cluster.kafkaServers(), Map.of("group.id", "audit"));
    try {
      consumer.subscribe(List.of("payments"));
      Await.until(
          "the consumer has its partition",
          SOON,
          () ->
              consumer.poll(Duration.ofMillis(100)).isEmpty() && !consumer.assignment().isEmpty());
    } finally {
      consumer.close(CloseOptions.groupMembershipOperation(REMAIN_IN_GROUP));
    }
    int preferred = coordinator("audit");
    cluster.restart(preferred);
    cluster.awaitReady();
    int interim = coordinator("audit");
    assertThat(interim).isNotEqualTo(preferred);
    assertThat(group("audit").getMembersList()).hasSize(1);

    Await.until(
        "the member expires, or the coordinator moves",
        Duration.ofSeconds(60),
        () -> group("audit").getMembersCount() == 0 || coordinator("audit") != interim);

    assertThat(coordinator("audit")).as("the leader that saw it expire").isEqualTo(interim);
    Await.until("the coordinator returns", SOON, () -> coordinator("audit") != interim);
  }

  private static int coordinator(String group) {
    return group(group).getCoordinatorNode();
  }

  private static ConsumerGroup group(String name) {
    var request = DescribeGroupRequest.newBuilder().setGroup(name).build();
    return cluster.anyWire().groups().describeGroup(request).getGroup();
  }
}
