package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.FlotillaClient;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.SubscribeRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's Java client writes and reads, beside Flotilla's own clients. */
class KafkaRecordsTest {

  private static KafkaCluster cluster;
  private static FlotillaClient client;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    cluster = new KafkaCluster(3, dir);
    client = FlotillaClient.connect(String.join(",", cluster.nodes.servers()));
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  private static TopicPartition topic(String name) {
    client.admin().createTopic(io.flotilla.client.NewTopic.of(name, 1));
    return new TopicPartition(name, 0);
  }

  private static List<String> values(int count) {
    return IntStream.range(0, count).mapToObj(i -> "value " + i).toList();
  }

  private static void send(String topic, List<String> values, Object... settings) throws Exception {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    try (KafkaProducer<String, String> producer = cluster.producer(settings)) {
      values.forEach(value -> sent.add(producer.send(new ProducerRecord<>(topic, value))));
    }
    for (Future<RecordMetadata> one : sent) {
      one.get();
    }
  }

  private static List<String> read(List<TopicPartition> partitions, int count, Object... settings) {
    try (KafkaConsumer<String, String> consumer = cluster.consumer(settings)) {
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      return Records.poll(consumer, count).stream().map(ConsumerRecord::value).toList();
    }
  }

  @Test
  void everyReaderGetsWhatWasWrittenWithEachCodec() throws Exception {
    TopicPartition codecs = topic("codecs");
    List<String> all = new ArrayList<>();
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      send("codecs", values(2_000), "compression.type", codec);
      all.addAll(values(2_000));
    }

    assertThat(read(List.of(codecs), all.size(), "fetch.max.wait.ms", 10)).isEqualTo(all);
    assertThat(LocalCluster.read(client, "codecs")).isEqualTo(all);
    var stub = ConsumerServiceGrpc.newBlockingStub(cluster.nodes.channel(2));
    List<String> subscribed = new ArrayList<>();
    SubscribeRequest.Builder request = SubscribeRequest.newBuilder().setTopic("codecs");
    request.setUntilEnd(true).getStartBuilder().setKind(StartFrom.START_FROM_EARLIEST);
    stub.subscribe(request.build())
        .forEachRemaining(
            some ->
                some.getEventsList()
                    .forEach(one -> subscribed.add(one.getEvent().getValue().toStringUtf8())));
    assertThat(subscribed).isEqualTo(all);
    var fetched = stub.fetch(FetchRequest.newBuilder().setTopic("codecs").setOffset(4_007).build());
    assertThat(fetched.getEvents(0).getEvent().getValue().toStringUtf8()).isEqualTo("value 7");
  }
}
