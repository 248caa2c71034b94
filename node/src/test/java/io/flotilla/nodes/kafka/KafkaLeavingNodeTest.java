package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator stops a node that serves Kafka clients. */
@Tag("campaign")
class KafkaLeavingNodeTest {
  @TempDir Path folder;

  @Test
  void waitingFetchesAreAnsweredWhenTheirNodeStops() throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(3, folder)) {
      cluster.nodes.flotilla(0, "topic", "create", "orders", "--partitions", "1");
      int leader = Records.leader(cluster, "orders", 1, 2, 3);
      try (RawClient main = new RawClient(cluster.port(leader));
          RawClient single = new RawClient(cluster.singlePort(leader))) {
        for (RawClient client : List.of(main, single)) {
          // In one write, so the node has read the second request when it answers the first.
          client.write(
              Bytes.concat(
                  client.frameOf(12, Records.fetch("orders", 0).setMaxWaitMs(200)),
                  client.frameOf(12, Records.fetch("orders", 0).setMaxWaitMs(30_000))));
          client.receive(FetchResponseData.class);
        }
        Records.leader(cluster, "orders", leader);
        long begin = System.nanoTime();

        cluster.nodes.stop(leader);

        for (RawClient client : List.of(main, single)) {
          assertThat(
                  Errors.forCode(Records.only(client.receive(FetchResponseData.class)).errorCode()))
              .isIn(Errors.NONE, Errors.NOT_LEADER_OR_FOLLOWER);
          assertThat(client.isClosedByNode()).isTrue();
        }
        assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofSeconds(15));
      }
    }
  }
}
