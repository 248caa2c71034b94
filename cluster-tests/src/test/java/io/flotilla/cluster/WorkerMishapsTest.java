package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Handler;
import io.flotilla.client.NackException;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkOptions;
import io.flotilla.client.Worker;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.FaultProxy;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mishap costs only the jobs that it touches, and the nodes' own faults cost none. */
@Tag("campaign")
class WorkerMishapsTest {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final List<String> SMALL_HEAP = List.of("-Xmx512m");

  private final AtomicInteger done = new AtomicInteger();

  private static void run(
      FlotillaClient client, WorkOptions options, Handler<ReceivedEvent, ?> handler) {
    Worker worker = client.worker(options);
    new Thread(() -> worker.run(handler)).start();
  }

  private static void publish(
      FlotillaClient client, String topic, int count, IntFunction<Event> events) {
    try (Producer producer = client.producer()) {
      for (int i = 0; i < count; i++) {
        var unused = producer.publish(topic, events.apply(i));
      }
    }
  }

  @Test
  void manyWorkersWithLargeJobsDoNotFillTheHeap() {
    try (TestCluster cluster = TestCluster.of(1).withJava(SMALL_HEAP).start();
        FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      cluster.createTopic("large", 24);
      publish(client, "large", 288, i -> Event.of("key-" + i, "x".repeat(1_000_000)));

      for (int i = 0; i < 64; i++) {
        run(
            client,
            WorkOptions.of("group-" + i % 16, "large").concurrency(50),
            event -> done.incrementAndGet());
      }

      await().atMost(SOON).untilAsserted(() -> assertThat(done).hasValue(16 * 288));
      assertThat(cluster.node(1).log()).content().doesNotContain("OutOfMemory");
    }
  }

  @Test
  void thousandsOfKeysInBackoffStopNeitherHealthyKeysNorOtherGroups() {
    try (TestCluster cluster = TestCluster.of(1).withJava(SMALL_HEAP).start();
        FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      List.of("failing", "other").forEach(topic -> cluster.createTopic(topic, 1));
      publish(
          client,
          "failing",
          700_010,
          i ->
              i < 700_000 ? Event.of("key-" + i % 7_000, "bad") : Event.of("healthy-" + i, "good"));
      publish(client, "other", 1_000, i -> Event.of("key-" + i, "good"));

      run(
          client,
          WorkOptions.of("failing", "failing").concurrency(100),
          event -> {
            if ("bad".equals(event.valueText())) {
              throw NackException.retryAfter(Duration.ofHours(1), "not now");
            }
            done.incrementAndGet();
          });
      Await.until("the healthy keys have run", SOON, () -> done.get() == 10);

      CountDownLatch allRun = new CountDownLatch(1_000);
      run(
          client,
          WorkOptions.of("other", "other").concurrency(1_000),
          event -> {
            allRun.countDown();
            allRun.await();
          });
      Await.until("the other group runs 1,000 jobs at once", SOON, () -> allRun.getCount() == 0);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void runningJobsOutlastARestartAndAFrozenNode(int nodes) {
    AtomicInteger begun = new AtomicInteger();
    CountDownLatch finish = new CountDownLatch(1);
    try (TestCluster cluster = TestCluster.of(nodes).start();
        FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      cluster.createTopic("slow", 3);
      publish(client, "slow", 30, i -> Event.of("key-" + i, "job"));
      run(
          client,
          WorkOptions.of("slow", "slow").concurrency(60),
          event -> {
            begun.incrementAndGet();
            finish.await();
            done.incrementAndGet();
          });
      Await.until("all run", SOON, () -> begun.get() == 30);

      cluster.pause(1);
      assertThat(Await.holds(Duration.ofSeconds(25), () -> begun.get() > 30)).isFalse();
      cluster.resume(1);
      cluster.awaitReady();
      cluster.terminate(1);
      cluster.start(1);
      cluster.awaitReady();
      assertThat(Await.holds(Duration.ofSeconds(12), () -> begun.get() > 30)).isFalse();

      finish.countDown();
      Await.until("all have ended", SOON, () -> done.get() == 30);
      assertThat(begun).hasValue(30);
    }
  }

  @Test
  void aWorkerGetsJobsThatTakeLongerToArriveThanItsUsualLease() {
    try (TestCluster cluster = TestCluster.of(1).start();
        FlotillaClient near = FlotillaClient.connect(cluster.servers());
        FaultProxy line = FaultProxy.to(cluster.node(1).clientPort());
        FlotillaClient far =
            FlotillaClient.builder("127.0.0.1:" + line.port()).routeToLeaders(false).build()) {
      cluster.createTopic("large", 1);
      publish(near, "large", 2, i -> Event.of("key-" + i, "x".repeat(900_000)));
      line.delay(Duration.ofMillis(200)); // For each 16 KB, so a job takes 11 s.

      run(far, WorkOptions.of("far", "large").concurrency(1), event -> done.incrementAndGet());

      Await.until("both have run", SOON, () -> done.get() == 2);
    }
  }
}
