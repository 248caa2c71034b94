package io.flotilla.cluster.workload;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates Kafka's Java clients for text. Settings that are not given have their defaults. */
public final class KafkaClients {
  /** Shorter than a fault, so that a client retries elsewhere while its request is still open. */
  static final int SHORT_TIMEOUT_MS = 3_000;

  private KafkaClients() {}

  public static KafkaProducer<String, String> producer(
      String servers, Map<String, Object> settings) {
    Map<String, Object> patient = new HashMap<>(at(servers, settings));
    // No write may fail, even if all nodes take minutes to start on a busy machine.
    patient.put("max.block.ms", 300_000);
    patient.put("delivery.timeout.ms", 300_000);
    return new KafkaProducer<>(patient, new StringSerializer(), new StringSerializer());
  }

  public static KafkaConsumer<String, String> consumer(
      String servers, Map<String, Object> settings) {
    return new KafkaConsumer<>(
        at(servers, settings), new StringDeserializer(), new StringDeserializer());
  }

  public static Admin admin(String servers, Map<String, Object> settings) {
    return Admin.create(at(servers, settings));
  }

  private static Map<String, Object> at(String servers, Map<String, Object> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("bootstrap.servers", servers);
    return all;
  }
}
