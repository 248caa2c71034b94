package io.flotilla.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.ReceivedEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** An application's own Kafka client works beside the nodes, whose version of Kafka differs. */
@FlotillaTest(nodes = 3)
class KafkaClientTest {

  private static final Duration SOON = Duration.ofSeconds(30);

  @Test
  void eventsPassBetweenKafkaClientsAndTheTest(
      @KafkaServers String servers, @Topic TopicHandle orders) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", servers);
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(orders.name(), "ada", "from Kafka's client")).get();
    }
    orders.publish("ada", "from the test");

    assertThat(orders.awaitEvents(2, SOON))
        .map(ReceivedEvent::valueText)
        .containsExactly("from Kafka's client", "from the test");
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition(orders.name(), 0)));
      consumer.seekToBeginning(consumer.assignment());
      List<String> read = new ArrayList<>();
      await()
          .pollInSameThread()
          .atMost(SOON)
          .untilAsserted(
              () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
                assertThat(read).containsExactly("from Kafka's client", "from the test");
              });
    }
  }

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
