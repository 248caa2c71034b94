package io.flotilla.nodes.group;

import static io.flotilla.nodes.group.WorkerTest.soon;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConsumerHealth;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkOptions;
import io.flotilla.nodes.fixture.ClusterFixture;
import io.flotilla.proto.v1.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Workers keep their leases and their order when nodes stop or are killed. */
@Tag("campaign")
@Timeout(120)
class WorkerFailoverTest extends ClusterFixture {

  private static final int WORKERS = 50;
  private static final int KEYS = 100;
  private static final int EACH = 10;

  private final Map<String, Queue<Integer>> done = new ConcurrentHashMap<>();
  private final CountDownLatch allBusy = new CountDownLatch(WORKERS);
  private final Semaphore permits = new Semaphore(KEYS * EACH / 2);

  /** A client that tries this node first. */
  private static FlotillaClient clientOf(int node) {
    List<String> servers = new ArrayList<>(cluster.servers());
    Collections.rotate(servers, 1 - node);
    return FlotillaClient.connect(String.join(",", servers));
  }

  @Test
  void fiftyWorkersOnThreePartitionsKeepEachKeysOrderAcrossRetriesAndAKilledLeader() {
    Topic topic = create(3, 3).getTopic();
    int leader = leader(topic, 0);
    WorkOptions options = WorkOptions.of("fifty", topic.getName()).minBackoff(Duration.ofMillis(5));
    try (FlotillaClient near = clientOf(leader);
        FlotillaClient far = clientOf(leader % 3 + 1)) {
      List<RunningWorker> workers =
          IntStream.range(0, WORKERS)
              .mapToObj(i -> new RunningWorker(i % 2 == 0 ? near : far, options, this::process))
              .toList();
      soon(
          () ->
              assertThat(workers)
                  .allMatch(each -> each.worker.health().state() == ConsumerHealth.State.WORKING));
      try (Producer producer = far.producer()) {
        for (int i = 0; i < KEYS * EACH; i++) {
          var unused = producer.publish(topic.getName(), Event.of("k" + i % KEYS, "" + i / KEYS));
        }
      }
      soon(() -> assertThat(permits.availablePermits()).isZero());

      cluster.kill(leader);
      permits.release(KEYS * EACH);

      soon(
          () ->
              assertThat(workers.stream().mapToInt(each -> each.acknowledged.size()).sum())
                  .isEqualTo(KEYS * EACH));
    } finally {
      if (!cluster.runs(leader)) {
        cluster.begin(leader).join();
      }
    }

    List<Integer> inOrder = IntStream.range(0, EACH).boxed().toList();
    assertThat(done).hasSize(KEYS);
    done.forEach((key, numbers) -> assertThat(numbers).as(key).containsExactlyElementsOf(inOrder));
  }

  /** Goes on only when all workers have an event. Every seventh event fails once. */
  private void process(ReceivedEvent event) throws InterruptedException {
    allBusy.countDown();
    allBusy.await();
    if (event.offset() % 7 == 0 && event.deliveryAttempt() == 1) {
      throw new IllegalStateException("on purpose");
    }
    permits.acquire();
    done.computeIfAbsent(String.valueOf(event.keyText()), key -> new ConcurrentLinkedQueue<>())
        .add(Integer.valueOf(String.valueOf(event.valueText())));
  }

  @Test
  void aLongJobIsNotRepeatedWhenTheWorkersNodeRestarts() {
    Topic topic = create(1, 3).getTopic();
    publish(1, topic, 0, "long");
    Queue<ReceivedEvent> begun = new ConcurrentLinkedQueue<>();
    CountDownLatch finish = new CountDownLatch(1);
    WorkOptions options = WorkOptions.of("long", topic.getName());
    try (FlotillaClient client = clientOf(1);
        var running =
            new RunningWorker(
                client,
                options.concurrency(2),
                event -> {
                  begun.add(event);
                  finish.await();
                })) {
      soon(() -> assertThat(begun).hasSize(1));

      cluster.restart(1);
      finish.countDown();

      soon(() -> assertThat(running.acknowledged).containsExactly("long"));
      assertThat(begun).hasSize(1);
      assertThat(running.expired).isEmpty();
    }
  }
}
