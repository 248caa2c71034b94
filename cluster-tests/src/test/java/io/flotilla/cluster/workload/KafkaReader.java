package io.flotilla.cluster.workload;

import io.flotilla.cluster.check.History;
import io.flotilla.cluster.check.Seen;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** A Kafka consumer without a group that reads all partitions. Its poll must never throw. */
final class KafkaReader extends Client {
  static final int READER_ID = 2;

  private final KafkaConsumer<String, String> consumer;
  private final History history;

  KafkaReader(TestCluster cluster, Target target, History history) {
    super(cluster, "kafka-reader", 0, target.pauseMillis());
    this.history = history;
    consumer = KafkaClients.consumer(cluster.kafkaServers(), Map.of("auto.offset.reset", "none"));
    List<TopicPartition> all = KafkaWorkload.partitions(target);
    consumer.assign(all);
    all.forEach(partition -> consumer.seek(partition, 0));
  }

  @Override
  void step() {
    for (ConsumerRecord<String, String> read : consumer.poll(Duration.ofMillis(200))) {
      history.read(READER_ID, new Seen(read.partition(), read.offset(), read.value()));
    }
  }

  @Override
  void end() {
    consumer.close();
  }
}
