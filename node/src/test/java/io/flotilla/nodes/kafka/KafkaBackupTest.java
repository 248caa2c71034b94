package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's clients while the backup or a restore is stuck. Each test waits for retries. */
@Tag("campaign")
@Timeout(120)
class KafkaBackupTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @TempDir Path dir;

  private static void run(KafkaCluster cluster, int exitCode, String line) {
    cluster.nodes.flotilla(exitCode, line.split(" ", -1));
  }

  private void backUpTwoOrders(KafkaCluster cluster) {
    run(cluster, 0, "publish orders --create --value one");
    run(cluster, 0, "publish orders --value two");
    run(cluster, 0, "group reset billing --topic orders --to 1 --yes");
    run(cluster, 0, "backup start " + dir.resolve("bucket") + " --interval 200ms");
    run(cluster, 0, "backup now");
  }

  @Test
  void clientsWaitForARestoreAndContinueAtTheCommittedOffset() throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(1, dir.resolve("nodes"))) {
      backUpTwoOrders(cluster);
      run(cluster, 0, "topic delete orders --yes");
      run(cluster, 0, "backup stop");
      Path segment;
      try (Stream<Path> files = Files.walk(dir.resolve("bucket"))) {
        segment =
            files
                .filter(one -> one.getFileName().toString().startsWith("s-"))
                .findAny()
                .orElseThrow();
      }
      Files.move(segment, dir.resolve("aside"));
      run(cluster, 1, "topic restore orders");

      try (var consumer = cluster.consumer("group.id", "billing", "auto.offset.reset", "latest");
          var producer = cluster.producer()) {
        consumer.assign(List.of(ORDERS));
        var sent = producer.send(new ProducerRecord<>("orders", "three"));
        assertThat(consumer.poll(Duration.ofSeconds(2))).isEmpty();
        assertThat(sent).isNotDone();

        Files.move(dir.resolve("aside"), segment);

        assertThat(sent.get().offset()).isEqualTo(2);
        List<String> read = new ArrayList<>();
        await()
            .pollInSameThread()
            .atMost(Duration.ofSeconds(30))
            .until(
                () -> {
                  consumer.poll(Duration.ofMillis(100)).forEach(one -> read.add(one.value()));
                  return read.contains("three");
                });
        assertThat(read).containsExactly("two", "three");
      }
    }
  }

  @Test
  void recordsAreDeletedAlthoughTheBucketIsGone() throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(1, dir.resolve("nodes"));
        var admin = cluster.admin()) {
      backUpTwoOrders(cluster);
      Files.move(dir.resolve("bucket"), dir.resolve("unmounted"));
      run(cluster, 0, "publish orders --value three");

      var deleted = admin.deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(3)));

      assertThat(Objects.requireNonNull(deleted.lowWatermarks().get(ORDERS)).get().lowWatermark())
          .isEqualTo(3);
    }
  }
}
