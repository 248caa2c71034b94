package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.KafkaBrokers;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Typed;
import io.flotilla.node.config.FreePorts;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka clients and operators find the Kafka ports of real processes. */
@Tag("long")
class KafkaAddressesTest {

  @TempDir Path folder;

  @Test
  void theDevelopmentNodeStartsBesideARunningKafkaAndCreatesTopics() throws Exception {
    int base = FreePorts.takeInARow(8) + 3;
    try (ServerSocket kafka = new ServerSocket(base - 3);
        Typed up = type("flotilla up --dev --base-port " + base)) {
      String address = "localhost:" + (base + 4);
      assertThat(up.awaitLine("kafka: ", SOON)).isEqualTo("kafka: " + address);
      assertThat(up.said()).contains("port " + kafka.getLocalPort() + " is taken");

      KafkaBrokers.awaitFound(List.of(address));
      Map<String, Object> settings =
          Map.of("bootstrap.servers", address, "enable.idempotence", false);
      try (var producer =
          new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        assertThat(producer.partitionsFor("notifications")).isNotEmpty();
      }
    }
  }

  @Test
  void nodesInNetworksOfTheirOwnAreFoundAndDescribed() {
    try (TestCluster cluster = TestCluster.of(3).onNetwork().withKafka().start()) {
      List<String> addresses = List.of(cluster.kafkaServers().split(",", -1));
      KafkaBrokers.awaitFound(addresses);

      String first = "--server=" + cluster.server(1);
      assertThat(cluster.flotilla("cluster", "describe", first).succeeded().output())
          .contains("KAFKA MAIN")
          .contains(addresses);
      assertThat(cluster.flotilla("doctor", "--only", "KafkaAddresses", first).succeeded().output())
          .contains("main: 3 of 3 reached");
    }
  }

  private Typed type(String command) {
    String cheap = System.getProperty("flotilla.node.java-opts", "");
    return Typed.in(
        folder, Map.of("XDG_CONFIG_HOME", folder.toString(), "FLOTILLA_JAVA_OPTS", cheap), command);
  }
}
