package io.flotilla.cluster.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.PartitionVerification;
import io.flotilla.client.TopicChange;
import io.flotilla.client.TopicSettings;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Writes gigabytes to some topics, in constant memory. No publish may fail. Confined to the test's
 * thread, except for the writers' own threads and the two measurements.
 */
public final class BulkLoad implements AutoCloseable {
  static final Duration WAIT_MAX = Duration.ofMinutes(5);

  private final FlotillaClient client;
  private final Recorder latencyNanos = new Recorder(2);
  private final List<BulkWriter> writers = new ArrayList<>();

  /** Creates the topics, and starts their writers. */
  public BulkLoad(TestCluster cluster, List<BulkTopic> topics) {
    client = cluster.withBusyTopics(topics.stream().map(BulkTopic::name).toList()).login().client();
    for (BulkTopic topic : topics) {
      client
          .admin()
          .createTopic(
              NewTopic.of(topic.name(), BulkTopic.PARTITIONS).withSettings(topic.settings()));
      writers.add(new BulkWriter(cluster, client, topic, latencyNanos));
    }
    writers.forEach(Client::start);
  }

  public void awaitFilled() {
    Await.until(
        "the topics are filled", WAIT_MAX, () -> writers.stream().allMatch(BulkWriter::isFilled));
  }

  /** While it is on, the first topic gets as much as the cluster takes. */
  public void flood(boolean on) {
    writers.get(0).flood(on);
  }

  public void requireWell() {
    writers.forEach(Client::requireWell);
  }

  /** The bytes of all batches so far, as a replica stores them. Retries count again. */
  public long sentBytes() {
    return writers.stream().mapToLong(writer -> writer.producer.stats().bytesSent()).sum();
  }

  /** The publish latency since the last call; NaN if there was no response. */
  public double p99Millis() {
    Histogram recent = latencyNanos.getIntervalHistogram();
    return recent.getTotalCount() == 0 ? Double.NaN : recent.getValueAtPercentile(99) / 1e6;
  }

  /** Stops retention and the writers, so that the topics stay as they are. */
  public void stop() {
    for (BulkWriter writer : writers) {
      client
          .admin()
          .alterTopic(
              TopicChange.of(writer.topic.name(), TopicSettings.NONE.withRetentionPaused(true)));
      writer.stop();
    }
  }

  /** After {@link #stop}: the replicas in this cluster are equal, and have the right events. */
  public void check(TestCluster cluster) {
    try (FlotillaClient reader = cluster.login().client()) {
      for (BulkWriter writer : writers) {
        for (int partition = 0; partition < BulkTopic.PARTITIONS; partition++) {
          PartitionVerification replicas =
              reader
                  .admin()
                  .verifyPartition(writer.topic.name(), partition, WAIT_MAX, (from, at, end) -> {});
          assertThat(replicas.equal()).as("%s", replicas).isTrue();
          writer.topic.check(reader, partition, writer.written(partition));
        }
      }
    }
  }

  @Override
  public void close() {
    writers.forEach(Client::close);
    client.close();
  }
}
