package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.FlotillaClient;
import io.flotilla.cluster.check.History;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.FullLoad;
import io.flotilla.cluster.workload.KafkaWorkload;
import io.flotilla.cluster.workload.Target;
import io.flotilla.cluster.workload.Verdict;
import io.flotilla.cluster.workload.Workload;
import io.flotilla.node.core.Seeds;
import java.time.Duration;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node that leads a partition and the metadata is killed under Kafka's clients. */
@Tag("long")
@Tag("alone") // It asserts a duration.
class KafkaLeaderLossTest {
  /** The worst case of the availability target. The aim is 2 s. */
  private static final Duration PAUSE_MAX = Duration.ofSeconds(5);

  private static final Target ORDERS = new Target("orders", 3, 100);
  private static final int SOME = 150;

  @RegisterExtension static final TestCluster cluster = TestCluster.of(3).withKafka();

  @Test
  void killedLeaderLosesNothingAndKafkaClientsGoOn() {
    cluster.createTopic(ORDERS.topic(), ORDERS.partitions());
    long seed = Seeds.next("KafkaLeaderLossTest");
    try (Workload grpc = Workload.startLight(cluster.servers(), ORDERS.topic(), seed);
        KafkaWorkload kafka = KafkaWorkload.start(cluster, ORDERS, false, seed, grpc.history())) {
      kafka.awaitCommits();
      int killed = moveFirstPartitionToTheMetadataLeader();
      kafka.awaitAcknowledged(kafka.acknowledged() + SOME, SOON);
      System.out.printf(
          "killing node %d; the groups' coordinators are nodes %d and %d%n",
          killed,
          kafka.coordinator(GroupProtocol.CLASSIC),
          kafka.coordinator(GroupProtocol.CONSUMER));
      long before = System.nanoTime() - Duration.ofMillis(300).toNanos();

      cluster.kill(killed);

      assertThat(cluster.awaitLeader(ORDERS.topic(), 0)).isNotEqualTo(killed);
      kafka.awaitAcknowledged(kafka.acknowledged() + SOME, SOON);
      kafka.stopWriting();
      History history = grpc.finish();
      long pause =
          history.longestPauseMillis(
              write -> write.partition() == 0 && KafkaWorkload.wroteWithDefaults(write), before);
      System.out.printf(
          "leader killed: writes paused for %d ms with Kafka's client (aim: 2000),"
              + " %d ms with ours%n",
          pause,
          history.longestPauseMillis(
              write -> write.partition() == 0 && !KafkaWorkload.wrote(write), before));
      cluster.start(killed);
      kafka.finish(FullLoad.ends(cluster, ORDERS.topic()));
      cluster.awaitReady();
      Verdict.sound(cluster, grpc);
      assertThat(pause).isLessThan(PAUSE_MAX.toMillis());
    }
  }

  private static int moveFirstPartitionToTheMetadataLeader() {
    int node = cluster.awaitMetadataLeader();
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      client.admin().moveLeader(ORDERS.topic(), 0, node, false);
    }
    Await.until("node " + node + " leads", SOON, () -> cluster.leaderOf(ORDERS.topic(), 0) == node);
    return node;
  }
}
