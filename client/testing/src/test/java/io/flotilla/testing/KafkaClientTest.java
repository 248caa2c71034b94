package io.flotilla.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;

/** An application's own Kafka client works beside the nodes, whose version of Kafka differs. */
@FlotillaTest(nodes = 3)
class KafkaClientTest {

  private static final Duration SOON = Duration.ofSeconds(30);

  @Test
  void aClientFindsAllNodesThroughOne(FlotillaCluster cluster, @KafkaServers String servers) {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.node(2).kafkaServer()))) {
      await()
          .atMost(SOON)
          .untilAsserted(
              () ->
                  assertThat(admin.describeCluster().nodes().get())
                      .map(node -> node.host() + ":" + node.port())
                      .containsExactlyInAnyOrder(servers.split(",", -1)));
    }
  }
}
