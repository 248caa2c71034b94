package io.flotilla.nodes.membership;

import static io.flotilla.junit.Waits.eventually;
import static io.flotilla.junit.Waits.eventuallyAssert;
import static io.flotilla.junit.Waits.retryUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.NodeDescription;
import io.flotilla.client.Producer;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.ConsoleConfig;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.config.HttpConfig;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.config.TracingConfig;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.nodes.fixture.LocalSettings;
import io.flotilla.nodes.fixture.SteadyPublisher;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes are removed temporarily or permanently while events are published. */
@Tag("long")
class DrainNodeTest {

  @TempDir Path folder;
  private final List<Integer> httpPorts = FreePorts.take(4);
  private LocalCluster cluster;
  private FlotillaClient client;

  @BeforeEach
  void form() throws Exception {
    List<ClusterNode> all = LocalCluster.addresses(4);
    cluster = LocalCluster.of(all, self -> config(self, all));
    client = FlotillaClient.connect(String.join(",", cluster.servers()));
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private NodeConfig config(ClusterNode self, List<ClusterNode> all) {
    ConsoleConfig noConsole = new ConsoleConfig(false, false, 0, List.of());
    return LocalCluster.config(
        self,
        all,
        folder,
        GrpcConfig.defaults(),
        LocalSettings.moving(Duration.ofSeconds(10), Duration.ofSeconds(2)),
        TracingConfig.defaults(),
        new HttpConfig("127.0.0.1", httpPorts.get(self.id() - 1), noConsole));
  }

  /** The value of a gauge on each running node. */
  private List<Integer> gauge(String name) throws IOException {
    List<Integer> values = new ArrayList<>();
    for (int id = 1; id <= httpPorts.size(); id++) {
      if (cluster.runs(id)) {
        URI metrics = URI.create("http://127.0.0.1:" + httpPorts.get(id - 1) + "/metrics");
        try (InputStream in = metrics.toURL().openStream()) {
          new String(in.readAllBytes(), StandardCharsets.UTF_8)
              .lines()
              .filter(line -> line.startsWith(name + "{"))
              .map(line -> line.substring(line.lastIndexOf(' ') + 1))
              .forEach(value -> values.add((int) Double.parseDouble(value)));
        }
      }
    }
    return values;
  }

  private void awaitGauge(String name, Integer... values) {
    eventuallyAssert(() -> assertThat(gauge(name)).as(name).containsExactlyInAnyOrder(values));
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
        awaitGauge("flotilla_nodes_draining", 1, 1, 1, 1);
        assertThat(cluster.flotilla(0, "operation", "list"))
            .containsPattern("drain-" + id + " .* done");
        assertThat(
                node == leader
                    ? cluster.flotilla(0, "node", "drain", id, "--cancel")
                    : cluster.flotilla(0, "operation", "cancel", "drain-" + id))
            .contains("accepts replicas again");
        awaitGauge("flotilla_nodes_draining", 0, 0, 0, 0);
        int back = node;
        eventually(() -> node(back).replicaCount() > 0);
      }
    }
  }

  @Test
  void replicasOfADeadNodeAreRebuiltOnOthersAndItComesBackEmpty() throws Exception {
    client.admin().createTopic(NewTopic.of("orders", 1));
    int dead = client.admin().describeTopic("orders").partitions().get(0).replicas().get(0);
    // No node is free to take a replica of this topic.
    client.admin().createTopic(NewTopic.of("audit", 1).withReplicationFactor(4));
    aTopicThatNeedsAllNodesKeepsThem();
    cluster.kill(dead);
    retryUntil(() ->
        !client.admin().describeTopic("orders").partitions().get(0).replicas().contains(dead));
    try (Producer producer = client.producer()) {
      producer.publish("orders", Event.of("kept")).join();
    }
    awaitGauge("flotilla_raft_groups_stuck", 1, 0, 0); // Only the metadata leader reports it.
    cluster.begin(dead).join();
    awaitGauge("flotilla_raft_groups_stuck", 0, 0, 0, 0);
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
        eventually(() -> !client.admin().describeCluster(true).runningMoves().isEmpty());
        eventuallyAssert(
            () -> assertThat(gauge("flotilla_raft_groups_moving")).hasSize(4).doesNotContain(0));
      }
      eventually(() ->
          client.admin().describeTopic("orders").partitions().stream()
              .allMatch(partition -> partition.replicas().size() == replicas));
      assertThat(LocalCluster.read(client, "orders")).containsExactly("kept");
    }
    awaitGauge("flotilla_raft_groups_moving", 0, 0, 0, 0);
    assertThat(cluster.flotilla(2, "topic", "alter", "orders", "--replicas", "5"))
        .contains("this cluster of 4 nodes allows 1 to 4");
  }

  private void aTopicThatNeedsAllNodesKeepsThem() {
    assertThat(cluster.flotilla(1, "node", "drain", "2", "--dry-run"))
        .contains("there are 3 nodes to hold replicas", "\"audit\" has 4", "TOO_FEW_NODES");
    assertThat(cluster.flotilla(2, "node", "drain", "9")).contains("the nodes are [1, 2, 3, 4]");
    assertThat(node(2).draining()).isFalse();
  }
}
