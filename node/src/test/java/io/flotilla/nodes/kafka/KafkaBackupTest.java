package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.node.bucket.FaultyBucket;
import io.flotilla.proto.v1.BackupServiceGrpc;
import io.flotilla.proto.v1.DescribeBackupRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's clients meet a bucket that is slow or down. */
@Tag("campaign")
class KafkaBackupTest {

  private static final int PARTITIONS = 250;

  /** A consumer repeats a failed fetch without a pause. */
  @Test
  void aFetchOfEvictedEventsThatFailsTakesItsWaitTime(@TempDir Path dir) throws Exception {
    Path url = dir.resolve("bucket");
    try (KafkaCluster cluster = new KafkaCluster(1, dir);
        var producer = cluster.producer();
        var consumer = cluster.consumer("auto.offset.reset", "earliest");
        FaultyBucket bucket = FaultyBucket.at(url)) {
      cluster.nodes.flotilla(0, "topic", "create", "t", "--set", "local.bytes=0");
      producer.send(new ProducerRecord<>("t", "a")).get();
      cluster.nodes.flotilla(0, "backup", "start", url.toString(), "--interval", "200ms");
      await()
          .until(
              () -> cluster.nodes.flotilla(0, "topic", "describe", "t").contains("0 B is local"));
      bucket.fail(FaultyBucket.GETS);
      consumer.assign(List.of(new TopicPartition("t", 0)));

      assertThat(consumer.poll(Duration.ofSeconds(1))).isEmpty();

      assertThat(consumer.metrics().values())
          .filteredOn(one -> one.metricName().name().equals("fetch-total"))
          .singleElement()
          .matches(fetches -> (double) fetches.metricValue() < 10);
      bucket.heal();
      assertThat(consumer.poll(Duration.ofSeconds(30))).hasSize(1);
    }
  }

  /** Kafka's commits have metadata, so that the first step of a round can have much to upload. */
  @Test
  void offsetsThatTakeLongToUploadDoNotStopTheBackup(@TempDir Path dir) throws Exception {
    Path url = dir.resolve("bucket");
    try (KafkaCluster cluster = new KafkaCluster(1, dir);
        Admin admin = cluster.admin();
        FaultyBucket bucket = FaultyBucket.at(url)) {
      admin.createTopics(List.of(new NewTopic("t", PARTITIONS, (short) 1))).all().get();
      Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
      for (int i = 0; i < PARTITIONS; i++) {
        offsets.put(new TopicPartition("t", i), new OffsetAndMetadata(0, "m".repeat(4_096)));
      }
      for (int group = 0; group < 50; group++) { // More than may be uploaded at a time.
        admin.alterConsumerGroupOffsets("g" + group, offsets).all().get();
      }
      bucket.delay((kind, name) -> name.contains("/m-"), Duration.ofSeconds(6));

      cluster.nodes.flotilla(0, "backup", "start", url.toString());

      var backup = BackupServiceGrpc.newBlockingStub(cluster.nodes.channel(1));
      await()
          .atMost(Duration.ofSeconds(90))
          .until(
              () -> backup.describeBackup(DescribeBackupRequest.getDefaultInstance()).getBackup(),
              status -> status.getRestorableToUnixMs() > 0);
    }
  }
}
