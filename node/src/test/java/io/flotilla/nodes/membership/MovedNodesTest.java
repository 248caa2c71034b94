package io.flotilla.nodes.membership;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.nodes.fixture.ClusterFixture;
import io.flotilla.proto.internal.v1.HelloRequest;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import io.flotilla.proto.internal.v1.ProposeMetadataRequest;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.RegisterNode;
import io.flotilla.proto.v1.Topic;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes that restart at a new address are found, and continue with their data. */
@Tag("long")
class MovedNodesTest extends ClusterFixture {

  @Test
  void aNodeThatMovedIsFoundByTheOthersAndCatchesUp() throws Exception {
    Topic topic = create(1, 3).getTopic();
    assertThat(publish(1, topic, 0, "before").getPositions(0).getOffset()).isZero();

    cluster.move(List.of(3));
    assertThat(publish(3, topic, 0, "after").getPositions(0).getOffset()).isEqualTo(1);
    awaitWhole(topic, 2, SOON);

    // Node 3 knew the node that moves now. The others know only node 3's old address.
    cluster.move(List.of(1));
    assertThat(publish(3, topic, 0, "again").getPositions(0).getOffset()).isEqualTo(2);
    awaitWhole(topic, 3, SOON);
  }

  /**
   * Use case: stop a cluster, give all nodes new ports (or hosts), and start it. Or restart one
   * node on new ports without reconfiguring the others.
   */
  @Test
  void aClusterReconnectsAfterAllNodesMoved() throws Exception {
    Topic topic = create(1, 3).getTopic();
    assertThat(publish(1, topic, 0, "before").getPositions(0).getOffset()).isZero();

    cluster.move(List.of(1, 2, 3));

    assertThat(publish(2, topic, 0, "after").getPositions(0).getOffset()).isEqualTo(1);
    awaitWhole(topic, 2, SOON);
  }

  /** Use case: start nodes that are not cluster members; create a topic while a node is down. */
  @Test
  void aNodeThatIsNotInTheClusterIsRefusedWithAClearMessage() {
    var peer = PeerServiceGrpc.newBlockingStub(cluster.channel(1));
    HelloRequest hello = HelloRequest.newBuilder().setNodeId(4).setIncarnation("aa").build();
    RegisterNode node = RegisterNode.newBuilder().setNodeId(4).setIncarnation("aa").build();
    ProposeMetadataRequest registration =
        ProposeMetadataRequest.newBuilder()
            .setCommand(MetadataCommand.newBuilder().setRegisterNode(node).build().toByteString())
            .build();

    for (Runnable call :
        List.<Runnable>of(() -> peer.hello(hello), () -> peer.proposeMetadata(registration))) {
      assertThat(rejection(call)).hasMessageContaining("node 4 is not in this cluster");
    }
  }
}
