package io.flotilla.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.toy.ToyCluster;
import io.flotilla.proto.v1.Topic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A partition count goes back only if the cluster was recovered or restored. */
class TopologyTest {

  private final ToyCluster cluster = new ToyCluster(1);
  private final Topic topic = cluster.create("t", 4);
  private final ClusterConnection connection =
      ClusterConnection.open(
          List.of(new Address("localhost", cluster.node(1).port())),
          "",
          new Credentials(null, null, null, null),
          Duration.ofSeconds(5),
          true);
  private final Topology topology = connection.topology();

  @BeforeEach
  void learnTheTopic() {
    await().until(() -> topology.partitions("t") == 4);
  }

  @AfterEach
  void close() {
    connection.close();
    cluster.close();
  }

  @Test
  void aLaggingNodeDoesNotLowerThePartitionCount() {
    List<Integer> counts = new CopyOnWriteArrayList<>();
    var unused = topology.onChange(() -> counts.add(topology.partitions("t")));
    cluster.laggingTopics = List.of(topic.toBuilder().setPartitionCount(2).build());
    cluster.create("later", 1);

    reconnect();

    await().until(() -> topology.partitions("later") == 1 || counts.contains(2));
    assertThat(counts).isSubsetOf(4);
  }

  @Test
  void aRestoredClusterLowersThePartitionCount() {
    topology.learn(topic.toBuilder().setPartitionCount(8).build());

    reconnect();

    await().until(() -> topology.partitions("t") == 4);
  }

  private void reconnect() {
    cluster.node(1).stop();
    cluster.node(1).start();
  }
}
