package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ca.ClusterFile;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Feature;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Typed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** A secured cluster whose machines can reach each other only by IPv6. */
@Tag("campaign")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class Ipv6Test {
  private static ClusterFile keys;

  @TempDir static Path folder;

  @AutoClose
  static final TestCluster cluster = TestCluster.of(3).onNetwork().with(Feature.IPV6).withKafka();

  @BeforeAll
  static void start() throws IOException {
    keys = ClusterFile.create(Instant.now());
    keys.write(folder.resolve(ClusterFile.NAME));
    Files.writeString(folder.resolve("ca.pem"), keys.caPem());
    cluster.with("security.cluster-file: " + folder.resolve(ClusterFile.NAME));
    cluster.with("http: {host: '[::]', port: 9096, console.port: 9098}").start();
  }

  @Test
  void allClientsWorkBeforeAndAfterTheLeaderIsKilled() throws Exception {
    cluster.createTopic("orders", 1);
    try (FlotillaClient client = client();
        Producer producer = client.producer()) {
      var login = kafkaLogin(client.access().createUser("anna", List.of("admin"), List.of()));
      try (var kafka = new KafkaProducer<>(login, new StringSerializer(), new StringSerializer())) {
        producer.publish("orders", Event.of("key", "1")).join();
        kafka.send(new ProducerRecord<>("orders", "2")).get();
        int leader = cluster.awaitLeader("orders", 0);
        cluster.kill(leader);
        producer.publish("orders", Event.of("key", "3")).join();
        kafka.send(new ProducerRecord<>("orders", "4")).get();
        cluster.start(leader);
      }
      cluster.awaitReady();
      cluster.awaitCaughtUp();

      assertThat(readInKafkaGroup(login, 4)).containsExactly("1", "2", "3", "4");
      assertThat(flotilla("subscribe orders --from earliest --until-end -o value").lines())
          .containsSubsequence("1", "2", "3", "4");
      assertThat(flotilla("verify orders")).contains("all 3 replicas checked, all equal");
    }
  }

  @Test
  void operatorsAreToldAddressesThatWork() {
    assertThat(flotilla("cluster describe"))
        .contains(cluster.server(2), cluster.node(2).kafkaServer());
    assertThat(flotilla("user create bob")).contains("login '" + cluster.server(1) + "'");
    assertThat(flotilla("doctor --only KafkaAddresses")).contains("main: 3 of 3 reached");
    try (FlotillaClient client = client()) {
      var node = client.admin().describeCluster(true).nodes().get(0);
      assertThat(Objects.requireNonNull(node.load()).consoleAddress())
          .isEqualTo(cluster.node(1).host() + ":9098");
    }
  }

  /** It runs on the machine of node 1. Like zsh, this shell fails on brackets without quotes. */
  @Test
  @Order(Integer.MAX_VALUE)
  void aNodeJoinsWithTheCommandThatItIsGiven() throws IOException {
    List<String> told = flotilla("node token").lines().toList();
    String command = String.join("\n", told.subList(1, 3)).replace("/var/lib/flotilla", "data");
    Files.writeString(folder.resolve("join"), "exec env " + command);
    String enter = String.join(" ", cluster.network().enter(1));
    Map<String, String> ports = Map.of("FLOTILLA_GRPC_PORT", "9195", "FLOTILLA_RAFT_PORT", "9197");

    try (Typed joiner = Typed.in(folder, ports, enter + " bash -O failglob join")) {
      Await.until(
          "node 4 is given a replica",
          SOON,
          () -> {
            assertThat(joiner.isAlive()).as(joiner::said).isTrue();
            return joiner.said().contains("group added");
          });
      assertThat(flotilla("cluster describe")).contains("]:9195");
    }
  }

  private static FlotillaClient client() {
    return FlotillaClient.builder(cluster.server(1))
        .trust(folder.resolve("ca.pem"))
        .token(() -> keys.adminToken("test", Instant.now()))
        .build();
  }

  /** Kafka's client checks that each node's certificate names its address. */
  private static Map<String, Object> kafkaLogin(String token) {
    return Map.of(
        "bootstrap.servers", cluster.node(1).kafkaServer(),
        "group.id", "kafka",
        "auto.offset.reset", "earliest",
        "security.protocol", "SASL_SSL",
        "ssl.truststore.type", "PEM",
        "ssl.truststore.certificates", keys.caPem(),
        "sasl.mechanism", "PLAIN",
        "sasl.jaas.config",
            "org.apache.kafka.common.security.plain.PlainLoginModule required"
                + " username=\"anna\" password=\"%s\";".formatted(token));
  }

  private static List<String> readInKafkaGroup(Map<String, Object> login, int count) {
    List<String> values = new ArrayList<>();
    try (var member =
        new KafkaConsumer<>(login, new StringDeserializer(), new StringDeserializer())) {
      member.subscribe(List.of("orders"));
      Await.until(
          "Kafka's consumer has all events",
          SOON,
          () -> {
            member.poll(Duration.ofMillis(200)).forEach(event -> values.add(event.value()));
            return values.size() >= count;
          });
    }
    return values;
  }

  private static String flotilla(String command) {
    Map<String, String> environment =
        Map.of(
            "XDG_CONFIG_HOME",
            folder.toString(),
            "FLOTILLA_SECURITY_CLUSTER_FILE",
            ClusterFile.NAME);
    String line = "flotilla %s --timeout 1m -s '%s'".formatted(command, cluster.server(1));
    try (Typed typed = Typed.in(folder, environment, line)) {
      assertThat(typed.awaitEnd(SOON)).as(typed::said).isZero();
      return typed.said();
    }
  }
}
