package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Publishes one numbered event after the other, while a test does something to the cluster. */
final class SteadyPublisher implements AutoCloseable {

  private final FlotillaClient client;
  private final String topic;
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final CompletableFuture<Void> running;
  private volatile boolean ending;

  /** Takes over the client. */
  SteadyPublisher(FlotillaClient client, String topic) {
    this.client = client;
    this.topic = topic;
    running = CompletableFuture.runAsync(this::publish, task -> new Thread(task).start());
  }

  private void publish() {
    try (Producer producer = client.producer()) {
      while (!ending) {
        String number = acknowledged.toString();
        producer.publish(topic, Event.of(number, number)).join();
        acknowledged.incrementAndGet();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
      }
    }
  }

  void awaitProgress() {
    int goal = acknowledged.get() + 10;
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> running.isDone() || acknowledged.get() > goal);
  }

  /** Fails if a publish has failed, or an event is missing or there twice. */
  @Override
  public void close() {
    try (client) {
      awaitProgress();
      ending = true;
      running.join();
      assertThat(LocalCluster.read(client, topic).stream().map(Integer::valueOf).sorted())
          .containsExactlyElementsOf(IntStream.range(0, acknowledged.get()).boxed().toList());
    }
  }
}
