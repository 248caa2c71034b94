package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.NodeDescription;
import io.flotilla.client.Producer;
import io.flotilla.node.config.GrpcConfig;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes are removed temporarily or permanently while events are published. */
@Tag("long")
class DrainNodeTest {

  private static final Duration SOON = Duration.ofMinutes(3);

  @TempDir Path folder;
  private LocalCluster cluster;
  private FlotillaClient client;

  @BeforeEach
  void form() throws Exception {
    cluster =
        LocalCluster.of(
            4,
            folder,
            GrpcConfig.defaults(),
            LocalSettings.moving(Duration.ofSeconds(10), Duration.ofSeconds(2)));
    client = FlotillaClient.connect(String.join(",", cluster.servers()));
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private NodeDescription node(int id) {
    return client.admin().describeCluster(false).nodes().get(id - 1);
  }

  @Test
  void aNodeIsDrainedAndComesBackWhileEventsArePublishedAndNoneIsLost() throws Exception {
    client.admin().createTopic(NewTopic.of("orders", 6));
    client.admin().createTopic(NewTopic.of("single", 1).withReplicationFactor(1));
    try (SteadyPublisher orders = new SteadyPublisher(cluster, "orders");
        SteadyPublisher single = new SteadyPublisher(cluster, "single")) {
      int leader = client.admin().describeCluster(false).metadataLeader();
      for (int node : new int[] {leader, leader % 4 + 1}) {
        String id = String.valueOf(node);
        assertThat(cluster.flotilla(3, "node", "drain", id, "--dry-run"))
            .contains("Nothing changed.");
        assertThat(cluster.flotilla(0, "node", "drain", id))
            .contains("holds nothing, and can be removed");
        assertThat(node(node).replicaCount()).isZero();
        assertThat(cluster.flotilla(0, "cluster", "describe")).contains("up, draining");
        assertThat(cluster.flotilla(0, "operation", "list"))
            .containsPattern("drain-" + id + " .* done");
        assertThat(
                node == leader
                    ? cluster.flotilla(0, "node", "drain", id, "--cancel")
                    : cluster.flotilla(0, "operation", "cancel", "drain-" + id))
            .contains("accepts replicas again");
        int back = node;
        await().atMost(SOON).until(() -> node(back).replicaCount() > 0);
      }
    }
  }

  @Test
  void replicasOfADeadNodeAreRebuiltOnOthersAndItComesBackEmpty() throws Exception {
    client.admin().createTopic(NewTopic.of("orders", 1));
    int dead = client.admin().describeTopic("orders").partitions().get(0).replicas().get(0);
    cluster.kill(dead);
    await()
        .atMost(SOON)
        .ignoreExceptions()
        .until(
            () ->
                !client
                    .admin()
                    .describeTopic("orders")
                    .partitions()
                    .get(0)
                    .replicas()
                    .contains(dead));
    try (Producer producer = client.producer()) {
      producer.publish("orders", Event.of("kept")).join();
    }
    cluster.begin(dead).join();
    assertThat(LocalCluster.read(client, "orders")).containsExactly("kept");
  }

  @Test
  void aTopicGetsFewerReplicasAndMore() throws Exception {
    client.admin().createTopic(NewTopic.of("orders", 3));
    try (Producer producer = client.producer()) {
      producer.publish("orders", Event.of("kept")).join();
    }
    for (int replicas : new int[] {1, 4, 2}) {
      cluster.flotilla(0, "topic", "alter", "orders", "--replicas", String.valueOf(replicas));
      if (replicas == 4) { // Members are added one at a time, which takes seconds.
        await()
            .atMost(SOON)
            .until(() -> !client.admin().describeCluster(true).runningMoves().isEmpty());
      }
      await()
          .atMost(SOON)
          .until(
              () ->
                  client.admin().describeTopic("orders").partitions().stream()
                      .allMatch(partition -> partition.replicas().size() == replicas));
      assertThat(LocalCluster.read(client, "orders")).containsExactly("kept");
    }
    assertThat(cluster.flotilla(2, "topic", "alter", "orders", "--replicas", "5"))
        .contains("this cluster of 4 nodes allows 1 to 4");
  }

  @Test
  void aTopicThatNeedsAllNodesKeepsThem() {
    client.admin().createTopic(NewTopic.of("audit", 1).withReplicationFactor(4));
    assertThat(cluster.flotilla(1, "node", "drain", "2", "--dry-run"))
        .contains("there are 3 nodes to hold replicas", "\"audit\" has 4", "TOO_FEW_NODES");
    assertThat(cluster.flotilla(2, "node", "drain", "9")).contains("the nodes are [1, 2, 3, 4]");
    assertThat(node(2).draining()).isFalse();
  }
}
