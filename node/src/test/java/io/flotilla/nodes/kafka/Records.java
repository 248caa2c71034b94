package io.flotilla.nodes.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import com.google.common.collect.Streams;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** Builds the requests of the tests that write and read records, and takes responses apart. */
final class Records {

  private Records() {}

  static SimpleRecord record(long timestampMs, @Nullable String key, @Nullable String value) {
    return new SimpleRecord(
        timestampMs,
        key == null ? null : key.getBytes(UTF_8),
        value == null ? null : value.getBytes(UTF_8));
  }

  static MemoryRecords batch(SimpleRecord... records) {
    return MemoryRecords.withRecords(Compression.NONE, records);
  }

  /** A batch of records without keys. */
  static MemoryRecords batch(List<String> values) {
    return batch(values.stream().map(one -> record(1, null, one)).toArray(SimpleRecord[]::new));
  }

  static MemoryRecords numbered(long producerId, int epoch, int sequence, SimpleRecord record) {
    return MemoryRecords.withIdempotentRecords(
        Compression.NONE, producerId, (short) epoch, sequence, record);
  }

  /** A copy with the right length and checksum, after its bytes were changed. */
  static MemoryRecords sealed(ByteBuffer batch) {
    CRC32C crc = new CRC32C();
    crc.update(batch.duplicate().position(21));
    return MemoryRecords.readableRecords(
        batch.putInt(8, batch.limit() - 12).putInt(17, (int) crc.getValue()));
  }

  /** A request for partition 0. */
  static ProduceRequestData produce(String topic, MemoryRecords records) {
    ProduceRequestData request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
    var part = new PartitionProduceData().setRecords(records);
    request.topicData().add(new TopicProduceData().setName(topic).setPartitionData(List.of(part)));
    return request;
  }

  static PartitionProduceResponse only(ProduceResponseData response) {
    return response.responses().iterator().next().partitionResponses().get(0);
  }

  static PartitionProduceResponse send(RawClient client, String topic, MemoryRecords records)
      throws IOException {
    return only(client.call(12, produce(topic, records), ProduceResponseData.class));
  }

  /** A request for partition 0 that does not wait. */
  static FetchRequestData fetch(String topic, long offset) {
    var part = new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
    return new FetchRequestData()
        .setMinBytes(1)
        .setTopics(List.of(new FetchTopic().setTopic(topic).setPartitions(List.of(part))));
  }

  static PartitionData only(FetchResponseData response) {
    return response.responses().get(0).partitions().get(0);
  }

  static PartitionData read(RawClient client, FetchRequestData request) throws IOException {
    return only(client.call(12, request, FetchResponseData.class));
  }

  static List<RecordBatch> batches(PartitionData read) {
    return Lists.newArrayList(((MemoryRecords) read.records()).batches());
  }

  static List<String> values(PartitionData read) {
    return Streams.stream(((MemoryRecords) read.records()).records())
        .map(record -> UTF_8.decode(record.value()).toString())
        .toList();
  }

  static ListOffsetsPartitionResponse offset(RawClient client, int version, String topic, long time)
      throws IOException {
    return offset(client, version, topic, time, 0);
  }

  static ListOffsetsPartitionResponse offset(
      RawClient client, int version, String topic, long time, int isolationLevel)
      throws IOException {
    var asked = List.of(new ListOffsetsPartition().setTimestamp(time));
    var request =
        new ListOffsetsRequestData()
            .setReplicaId(-1)
            .setIsolationLevel((byte) isolationLevel)
            .setTopics(List.of(new ListOffsetsTopic().setName(topic).setPartitions(asked)));
    return client
        .call(version, request, ListOffsetsResponseData.class)
        .topics()
        .get(0)
        .partitions()
        .get(0);
  }

  /** Waits until one of these nodes leads partition 0. */
  static int leader(KafkaCluster cluster, String topic, Integer... nodes) {
    return await()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofSeconds(30))
        .until(
            () -> {
              for (int node : nodes) {
                try (RawClient client = new RawClient(cluster.port(node))) {
                  if (offset(client, 7, topic, -1).errorCode() == 0) {
                    return node;
                  }
                }
              }
              return 0;
            },
            node -> node > 0);
  }

  /** Polls until at least this many records have arrived. */
  static List<ConsumerRecord<String, String>> poll(
      KafkaConsumer<String, String> consumer, int count) {
    List<ConsumerRecord<String, String>> read = new ArrayList<>();
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              consumer.poll(Duration.ofMillis(100)).forEach(read::add);
              return read.size() >= count;
            });
    return read;
  }

  /** Zero if there is no such topic. */
  static Uuid topicId(RawClient client, String topic) throws IOException {
    var request = new MetadataRequestData().setAllowAutoTopicCreation(false);
    request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(topic));
    return client.call(13, request, MetadataResponseData.class).topics().find(topic).topicId();
  }
}
