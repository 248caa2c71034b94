package io.flotilla.cluster.figures;

import static io.flotilla.cluster.figures.BackupBench.WINDOW;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.common.net.HostAndPort;
import io.flotilla.client.Event;
import io.flotilla.cluster.compare.KafkaPeer;
import io.flotilla.cluster.figures.WorkBench.Job;
import io.flotilla.cluster.figures.WorkBench.Kind;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.assertj.core.util.Files;

/**
 * Measures Kafka's share consumer with explicit acknowledgements, on three of Kafka's brokers. They
 * sync events and acknowledgements to disk, as Flotilla does.
 */
final class ShareFigures {
  /** Without this, a consumer acquires hundreds of records while others have none. */
  private static final Map<String, Object> ONE_AT_A_TIME =
      Map.of("share.acquire.mode", "record_limit", "max.poll.records", 1);

  private final String servers;
  private final Admin admin;
  private final KafkaProducer<byte[], byte[]> producer;
  private final Map<String, Boolean> groups = new ConcurrentHashMap<>();

  private ShareFigures(String servers, Admin admin, KafkaProducer<byte[], byte[]> producer) {
    this.servers = servers;
    this.admin = admin;
    this.producer = producer;
  }

  static void run() {
    Path folder = Files.newTemporaryFolder().toPath();
    try (KafkaPeer kafka = new KafkaPeer(29_092, NodeProcess.home(), folder)) {
      kafka.start();
      String servers = kafka.servers();
      Await.until("Kafka listens", WorkBench.PATIENCE, () -> listens(servers));
      // Flotilla's producer compresses, too.
      Map<String, Object> settings =
          Map.of("bootstrap.servers", servers, "compression.type", "zstd", "batch.size", 128 << 10);
      ByteArraySerializer bytes = new ByteArraySerializer();
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers));
          var producer = new KafkaProducer<>(settings, bytes, bytes)) {
        new ShareFigures(servers, admin, producer).measure();
      }
    }
    try {
      MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Before that, Kafka's clients would fill the output with warnings. */
  private static boolean listens(String servers) throws IOException {
    for (String server : servers.split(",", -1)) {
      HostAndPort address = HostAndPort.fromString(server);
      try {
        new Socket(address.getHost(), address.getPort()).close();
      } catch (ConnectException e) {
        return false;
      }
    }
    return true;
  }

  private void measure() {
    Await.until(
        "all brokers are up",
        WorkBench.PATIENCE,
        () -> join(admin.describeCluster().nodes()).size() == 3);
    set(ConfigResource.Type.BROKER, "", "log.flush.interval.messages", "1");
    WorkBench bench = new WorkBench(this::createTopic, this::publish);
    Kind usual = job -> consume(job, Map.of());
    bench.throughput("Kafka", usual, WINDOW.multipliedBy(2));
    bench.latency("Kafka", usual);
    bench.slowWorkers("Kafka", usual);
    bench.slowWorkers("Kafka, record_limit", job -> consume(job, ONE_AT_A_TIME));
  }

  private static <T> T join(KafkaFuture<T> future) {
    return future.toCompletionStage().toCompletableFuture().join();
  }

  private boolean set(ConfigResource.Type type, String name, String setting, String value) {
    var change = new AlterConfigOp(new ConfigEntry(setting, value), AlterConfigOp.OpType.SET);
    join(
        admin
            .incrementalAlterConfigs(Map.of(new ConfigResource(type, name), Set.of(change)))
            .all());
    return true;
  }

  private void createTopic(String topic, int partitions) {
    join(admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 3))).all());
  }

  private CompletableFuture<?> publish(String topic, Event event) {
    CompletableFuture<Long> offset = new CompletableFuture<>();
    var unused =
        producer.send(
            new ProducerRecord<>(topic, event.key(), event.value()),
            (stored, failure) -> {
              if (failure == null) {
                offset.complete(stored.offset());
              } else {
                offset.completeExceptionally(failure);
              }
            });
    return offset;
  }

  private void consume(Job job, Map<String, Object> more) {
    groups.computeIfAbsent(
        job.group(),
        group -> set(ConfigResource.Type.GROUP, group, "share.auto.offset.reset", "earliest"));
    Map<String, Object> settings = new HashMap<>(more);
    settings.put("bootstrap.servers", servers);
    settings.put("group.id", job.group());
    settings.put("share.acknowledgement.mode", "explicit");
    ByteArrayDeserializer bytes = new ByteArrayDeserializer();
    var consumer = new KafkaShareConsumer<>(settings, bytes, bytes);
    try {
      consumer.setAcknowledgementCommitCallback(
          (offsets, failure) -> {
            if (failure == null) {
              job.confirmed().accept(offsets.values().stream().mapToInt(Set::size).sum());
            }
          });
      consumer.subscribe(List.of(job.topic()));
      while (true) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
          if (Thread.currentThread().isInterrupted()) {
            return;
          }
          job.handler().accept(record.value());
          consumer.acknowledge(record, AcknowledgeType.ACCEPT);
        }
      }
    } catch (InterruptException e) {
      return; // The measurement has ended.
    } finally {
      boolean unused = Thread.interrupted(); // Closing must wait.
      consumer.close(Duration.ofSeconds(2));
    }
  }
}
