package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Publishes one numbered event after the other, while a test does something to the cluster. */
final class SteadyPublisher implements AutoCloseable {

  private final FlotillaClient client;
  private final String topic;
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final AtomicLong longestNanos = new AtomicLong();
  private final CompletableFuture<Void> running;
  private volatile boolean ending;

  /** Takes ownership of the client. */
  SteadyPublisher(FlotillaClient client, String topic) {
    this.client = client;
    this.topic = topic;
    running = CompletableFuture.runAsync(this::publish, task -> new Thread(task).start());
  }

  /** With a client of its own. */
  SteadyPublisher(LocalCluster cluster, String topic) {
    this(FlotillaClient.connect(String.join(",", cluster.servers())), topic);
  }

  private void publish() {
    try (Producer producer = client.producer()) {
      while (!ending) {
        String number = acknowledged.toString();
        long asked = System.nanoTime();
        producer.publish(topic, Event.of(number, number)).join();
        long took = System.nanoTime() - asked;
        longestNanos.accumulateAndGet(took, Math::max);
        acknowledged.incrementAndGet();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
      }
    }
  }

  String topic() {
    return topic;
  }

  int acknowledged() {
    return acknowledged.get();
  }

  void awaitProgress() {
    awaitMore(10);
  }

  void awaitMore(int events) {
    int goal = acknowledged.get() + events;
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> running.isDone() || acknowledged.get() > goal);
  }

  /**
   * Fails if a publish failed, or if an event is missing, duplicated, or out of order in its
   * partition.
   */
  @Override
  public void close() {
    try (client) {
      awaitProgress();
      ending = true;
      running.join();
      System.out.printf(
          "longest wait for an acknowledgement: %d ms%n", longestNanos.get() / 1_000_000);
      List<String> read = LocalCluster.read(client, topic);
      List<String> all = IntStream.range(0, acknowledged.get()).mapToObj(String::valueOf).toList();
      if (client.admin().describeTopic(topic).partitions().size() == 1) {
        assertThat(read).isEqualTo(all);
      } else {
        assertThat(read).containsExactlyInAnyOrderElementsOf(all);
      }
    }
  }
}
