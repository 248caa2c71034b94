package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.cluster.harness.FaultProxy;
import io.flotilla.cluster.harness.Membership;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node joins from behind forwarded ports, like a container with published ports. */
@Tag("long")
class ForwardedPortsTest {

  @RegisterExtension static final TestCluster cluster = TestCluster.of(1);

  @Test
  void aJoinedNodeIsReachedAtItsAdvertisedPorts() throws IOException {
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      Membership members = new Membership(cluster, client.admin());
      NodeProcess joiner = members.prepare();
      int raftPort = FreePorts.take();
      try (FaultProxy grpc = FaultProxy.to(joiner.clientPort());
          FaultProxy raft = FaultProxy.to(raftPort)) {
        Files.writeString(
            joiner.config(),
            "grpc.port: %d\nraft.port: %d\nnode: {grpc-port: %d, raft-port: %d}\n"
                .formatted(joiner.clientPort(), raftPort, grpc.port(), raft.port()));
        int id = members.join(joiner);
        cluster.awaitWhole();

        // With two replicas, an acknowledgement needs both nodes.
        client.admin().createTopic(NewTopic.of("orders", 1).withReplicationFactor(2));
        client.producer().publish("orders", Event.of("kept")).join();

        assertThat(cluster.describe(id).getPort()).isEqualTo(grpc.port());
        assertThat(grpc.isUsed()).as("gRPC uses the forwarded port").isTrue();
        assertThat(raft.isUsed()).as("Raft uses the forwarded port").isTrue();
      }
    }
  }
}
