package io.flotilla.cluster.ecosystem;

import static io.flotilla.junit.Timeouts.SOON;

import io.flotilla.cluster.harness.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's Java clients for one cluster, with which tests prepare and check topics. Immutable. */
record Clients(Map<String, Object> settings) {

  private static final Duration POLL = Duration.ofMillis(200);

  static Clients of(String servers) {
    return new Clients(Map.of("bootstrap.servers", servers));
  }

  Clients with(String name, Object value) {
    Map<String, Object> more = new HashMap<>(settings);
    more.put(name, value);
    return new Clients(more);
  }

  Admin admin() {
    return Admin.create(settings);
  }

  KafkaProducer<String, String> producer() {
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  KafkaConsumer<String, String> consumer() {
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  void create(String topic, int partitions, Map<String, String> config) throws Exception {
    try (Admin admin = admin()) {
      NewTopic wanted = new NewTopic(topic, partitions, (short) 1).configs(config);
      admin.createTopics(List.of(wanted)).all().get();
    }
  }

  String setting(String topic, String name) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    try (Admin admin = admin()) {
      var all = admin.describeConfigs(List.of(resource)).all().get();
      return Objects.requireNonNull(all.get(resource)).get(name).value();
    }
  }

  /** Returns when all are acknowledged. */
  void send(Stream<ProducerRecord<String, String>> records) throws Exception {
    try (KafkaProducer<String, String> producer = producer()) {
      for (Future<RecordMetadata> sent : records.map(producer::send).toList()) {
        sent.get();
      }
    }
  }

  /** All that the topic has now. */
  List<ConsumerRecord<String, String>> read(String topic) {
    return read(Set.of(topic));
  }

  List<ConsumerRecord<String, String>> read(Set<String> topics) {
    try (KafkaConsumer<String, String> consumer = consumer()) {
      Map<TopicPartition, Long> ends =
          consumer.endOffsets(assign(consumer, topics.toArray(String[]::new)));
      return poll(
          consumer,
          read ->
              ends.entrySet().stream()
                  .allMatch(end -> consumer.position(end.getKey()) >= end.getValue()));
    }
  }

  /** Waits for the topic, and reads it from its start until the records are enough. */
  List<ConsumerRecord<String, String>> readUntil(
      String topic, Predicate<List<ConsumerRecord<String, String>>> enough) {
    try (KafkaConsumer<String, String> consumer = consumer()) {
      assign(consumer, topic);
      return poll(consumer, enough);
    }
  }

  static List<TopicPartition> assign(KafkaConsumer<String, String> consumer, String... topics) {
    Await.until(
        "there are the topics " + List.of(topics),
        SOON,
        () -> consumer.listTopics().keySet().containsAll(List.of(topics)));
    List<TopicPartition> partitions =
        Stream.of(topics)
            .flatMap(topic -> consumer.partitionsFor(topic).stream())
            .map(each -> new TopicPartition(each.topic(), each.partition()))
            .toList();
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
    return partitions;
  }

  static List<ConsumerRecord<String, String>> poll(
      KafkaConsumer<String, String> consumer,
      Predicate<List<ConsumerRecord<String, String>>> enough) {
    List<ConsumerRecord<String, String>> read = new ArrayList<>();
    long deadline = System.nanoTime() + SOON.toNanos();
    while (!enough.test(read)) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError(
            "the %d records of %s are not what the test waits for"
                .formatted(read.size(), consumer.assignment()));
      }
      consumer.poll(POLL).forEach(read::add);
    }
    return read;
  }
}
