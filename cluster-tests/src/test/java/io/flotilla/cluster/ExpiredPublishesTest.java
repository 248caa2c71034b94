package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Wire;
import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.v1.CreateTopicRequest;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishRequest;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node forwards unary publishes to a paused leader, and their deadlines pass. */
@Tag("campaign")
class ExpiredPublishesTest {

  /** All calls together may hold 72 MiB. */
  @RegisterExtension
  static final TestCluster cluster = TestCluster.of(3).with("grpc: {publish-bytes-max: 32MiB}");

  @Test
  void expiredPublishesLeaveTheirMemoryToOtherCalls() {
    var topic = CreateTopicRequest.newBuilder().setTopic("orders").setPartitions(1);
    var unused = cluster.anyWire().admin().createTopic(topic.setReplicationFactor(1).build());
    int leader = cluster.awaitLeader("orders", 0);
    Wire other = cluster.wire(leader % 3 + 1);
    PublishRequest large =
        PublishRequest.newBuilder()
            .setTopic("orders")
            .addEvents(Event.newBuilder().setValue(ByteString.copyFrom(new byte[1_000_000])))
            .build();
    assertThat(other.producer().publish(large).getPositionsCount()).isOne();

    cluster.pause(leader);
    try {
      for (int round = 1; round <= 6; round++) {
        var stub =
            ProducerServiceGrpc.newFutureStub(other.channel())
                .withDeadlineAfter(1_500, TimeUnit.MILLISECONDS);
        var calls = Stream.generate(() -> PeerCalls.future(stub.publish(large))).limit(20).toList();

        assertThat(calls)
            .as("round %d", round)
            .extracting(
                call ->
                    call.handle((done, thrown) -> StatusMapper.rejection(thrown).reason()).join())
            .doesNotContain(ErrorReason.ERROR_REASON_THROTTLED);
      }
    } finally {
      cluster.resume(leader);
    }
  }
}
