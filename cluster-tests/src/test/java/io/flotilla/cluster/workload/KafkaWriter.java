package io.flotilla.cluster.workload;

import io.flotilla.cluster.check.History;
import io.flotilla.cluster.check.History.Invocation;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/** An idempotent Kafka producer. It retries by itself, so no write may fail. */
final class KafkaWriter extends Client {
  private static final int EVENTS_PER_STEP = 5;

  /** A longer backlog of tiny batches would saturate the nodes after each fault. */
  private static final int UNACKNOWLEDGED_MAX = 100;

  private final int id;
  private final Target target;
  private final History history;
  private final KafkaProducer<String, String> producer;
  private final AtomicLong acknowledged = new AtomicLong();
  private int sequence;

  KafkaWriter(
      TestCluster cluster, Target target, int id, Map<String, Object> settings, History history) {
    super(cluster, "kafka-writer-" + id, 0, target.pauseMillis());
    this.id = id;
    this.target = target;
    this.history = history;
    this.producer = KafkaClients.producer(cluster.kafkaServers(), settings);
  }

  @Override
  void step() {
    for (int i = 0; i < EVENTS_PER_STEP && sequence - acknowledged() < UNACKNOWLEDGED_MAX; i++) {
      int partition = sequence % target.partitions();
      String value = id + "/" + sequence + "/kafka";
      Invocation invocation = history.invoke(id, sequence++, value);
      var unused =
          producer.send(
              new ProducerRecord<>(target.topic(), partition, "k", value),
              (at, failure) -> respond(invocation, at, failure));
    }
  }

  private void respond(Invocation invocation, RecordMetadata at, @Nullable Exception failure) {
    if (failure != null) {
      fail(failure);
    } else {
      invocation.acknowledged(at.partition(), at.offset());
      acknowledged.incrementAndGet();
    }
  }

  long acknowledged() {
    return acknowledged.get();
  }

  /** Waits for the responses. A write that gets none fails. */
  @Override
  void end() {
    producer.close(Duration.ofSeconds(60));
  }
}
