package io.flotilla.cluster.figures;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.client.Admin;
import io.flotilla.client.Backups;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ProducerOptions;
import io.flotilla.client.TopicDescription;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.BucketAgent.Fault;
import io.flotilla.cluster.harness.Restoring;
import io.flotilla.cluster.harness.TestBucket;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.FullLoad;
import java.time.Duration;
import java.util.List;

/** A cluster with a bucket, and the steps that the figures of the backup share. */
record BackupBench(TestCluster cluster, FlotillaClient client, TestBucket bucket) {
  static final long MB = 1_000_000;
  static final Duration PATIENCE = Duration.ofMinutes(10);

  /** The size of a large topic. */
  static final long LARGE_BYTES = Long.getLong("figures.backup-mb", 500) * MB;

  /** The usual duration of a measurement. Others are multiples of it. */
  static final Duration WINDOW = Duration.ofSeconds(Long.getLong("figures.seconds", 8));

  private static final Payloads PAYLOADS = Payloads.incompressible(1_000, 0);

  static FlotillaClient client(TestCluster cluster) {
    return FlotillaClient.builder(cluster.servers()).requestTimeout(Duration.ofMinutes(2)).build();
  }

  Admin admin() {
    return client.admin();
  }

  Backups backups() {
    return admin().backups();
  }

  Restoring restoring() {
    return new Restoring(backups(), PATIENCE);
  }

  /** Starts the backup with the default settings, and waits for a point. */
  void start() {
    start(Duration.ofDays(7), Duration.ofSeconds(10));
  }

  void start(Duration keep, Duration interval) {
    backups().start(bucket.url(), keep, interval);
    backups().backUpNow(PATIENCE);
  }

  /** Leaves no backup, no topic and no object. */
  void clear() {
    backups().stop();
    bucket.set(Fault.NONE);
    List<String> topics =
        admin().listTopics("", false).stream().map(TopicDescription::name).toList();
    if (!topics.isEmpty()) {
      admin().deleteTopics(topics);
    }
    bucket.empty();
  }

  /**
   * Starts to publish events of 1,000 bytes that do not compress.
   *
   * @param rate events a second; 0 = as many as possible
   */
  LoadGenerator load(String topic, long rate) {
    ProducerOptions batching = ProducerOptions.builder().linger(Duration.ofMillis(2)).build();
    LoadGenerator.Plan plan = new LoadGenerator.Plan(topic, 1, 20_000, rate);
    return new LoadGenerator(() -> client.producer(batching), plan, (n, due) -> PAYLOADS.event(n))
        .start();
  }

  /** Publishes at least so many bytes. Returns the MB/s. */
  double fill(String topic, long bytes) {
    long begun = System.nanoTime();
    try (LoadGenerator load = load(topic, 0)) {
      Await.until("it is published", PATIENCE, () -> load.bytes() >= bytes);
      assertThat(load.firstFailure()).isNull();
      return load.bytes() / secondsSince(begun) / MB;
    }
  }

  /** The bytes of a topic's values. */
  long bytes(String topic) {
    return 1_000 * FullLoad.ends(cluster, topic).stream().mapToLong(Long::longValue).sum();
  }

  static double seconds(Runnable task) {
    long begun = System.nanoTime();
    task.run();
    return secondsSince(begun);
  }

  static double secondsSince(long begun) {
    return (System.nanoTime() - begun) / 1e9;
  }

  static void last(Duration time) {
    Uninterruptibles.sleepUninterruptibly(time);
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation needs an extra library.
  static void say(String what, String format, Object... values) {
    System.out.printf("%-36s  %s%n", what, String.format(format, values));
  }
}
