package io.flotilla.nodes.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.config.HttpConfig;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.config.TracingConfig;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishRequest;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader gets forwarded unary publishes as batches of a stream, not as one call each. */
class SharedForwardingTest {
  @Test
  void theLeaderCountsBatchesOfAStreamThatNoClientHasOpened(@TempDir Path dir) throws Exception {
    List<ClusterNode> all = LocalCluster.addresses(3);
    List<Integer> ports = FreePorts.take(all.size());
    try (LocalCluster cluster = LocalCluster.of(all, self -> config(self, all, dir, ports))) {
      cluster.flotilla(0, "topic", "create", "orders", "--partitions", "1");
      var request =
          PublishRequest.newBuilder().setTopic("orders").addEvents(Event.getDefaultInstance());
      for (ClusterNode node : all) {
        var unused =
            ProducerServiceGrpc.newBlockingStub(cluster.channel(node.id()))
                .publish(request.build());
      }
      await()
          .untilAsserted(
              () ->
                  assertThat(metrics(ports))
                      .containsPattern(
                          "flotilla_requests_total\\{.*PublishStream\\.Batch.*} [1-9]"));
    }
  }

  private static NodeConfig config(
      ClusterNode self, List<ClusterNode> all, Path dir, List<Integer> ports) {
    var http =
        new HttpConfig("127.0.0.1", ports.get(self.id() - 1), HttpConfig.defaults().console());
    return LocalCluster.config(
        self,
        all,
        dir,
        GrpcConfig.defaults(),
        PartitionConfig.defaults(),
        TracingConfig.defaults(),
        http);
  }

  private static String metrics(List<Integer> ports) throws IOException {
    StringBuilder text = new StringBuilder();
    for (int port : ports) {
      try (InputStream in =
          URI.create("http://127.0.0.1:" + port + "/metrics").toURL().openStream()) {
        text.append(new String(in.readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    return text.toString();
  }
}
