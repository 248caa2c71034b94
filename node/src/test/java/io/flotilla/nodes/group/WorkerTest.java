package io.flotilla.nodes.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.ConsumerHealth;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.Handler;
import io.flotilla.client.NackException;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkOptions;
import io.flotilla.client.Worker;
import io.flotilla.nodes.fixture.ClusterFixture;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.nodes.work.StubWorker;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.JobFilter;
import io.flotilla.proto.v1.ReceiveRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Java worker and {@code flotilla work}, on nodes that keep running. */
@Timeout(60)
class WorkerTest extends ClusterFixture {

  private static final Duration SOON = Duration.ofSeconds(20);
  private static FlotillaClient client;

  private final String topic = create(1, 1).getTopic().getName();
  private final String group = "on-" + topic;
  private final WorkOptions options = WorkOptions.of(group, topic).minBackoff(Duration.ofMillis(1));
  private final Queue<String> calls = new ConcurrentLinkedQueue<>();

  @BeforeAll
  static void connect() {
    client = FlotillaClient.connect(String.join(",", cluster.servers()));
  }

  @AfterAll
  static void disconnect() {
    client.close();
  }

  /** The key of each value is its first letter. */
  private void publish(String... values) {
    try (Producer producer = client.producer()) {
      for (String value : values) {
        var unused = producer.publish(topic, Event.of(value.substring(0, 1), value));
      }
    }
  }

  private String note(ReceivedEvent event) {
    String call = event.valueText() + "#" + event.deliveryAttempt();
    calls.add(call);
    return call;
  }

  static void soon(ThrowingRunnable assertion) {
    Awaitility.await().pollInterval(Duration.ofMillis(10)).atMost(SOON).untilAsserted(assertion);
  }

  @Test
  void aHandlerChoosesWhatFollowsAFailure() {
    String dead = create(1, 1).getTopic().getName();
    publish("a1", "a2", "b1", "b2", "c1", "c2");
    WorkOptions twice = options.maxAttempts(2).deadLetterTopic(dead);
    try (var running =
        new RunningWorker(
            client,
            twice,
            event -> {
              switch (note(event)) {
                case "a1#1", "a1#2" -> throw new IllegalStateException("declined");
                case "b1#1" -> throw NackException.noRetry("no order");
                case "c1#1" -> throw NackException.retryAfter(Duration.ofDays(99), "later");
                default -> {}
              }
            })) {
      soon(() -> assertThat(running.acknowledged).containsExactlyInAnyOrder("a2", "b2"));
    }

    assertThat(calls).containsExactlyInAnyOrder("a1#1", "a1#2", "a2#1", "b1#1", "b2#1", "c1#1");
    assertThat(LocalCluster.read(client, dead)).containsExactlyInAnyOrder("a1", "b1");
    assertThat(cluster.flotilla(0, "subscribe", dead, "--from=earliest", "--until-end", "-ondjson"))
        .contains("IllegalStateException: declined", "no order");
  }

  @Test
  void anExceptionWithABrokenMessageIsAFailureLikeAnyOther() {
    class Broken extends RuntimeException {
      @Override
      public String getMessage() {
        throw new IllegalStateException("no order");
      }
    }
    publish("a1");
    try (var running =
        new RunningWorker(
            client,
            options.concurrency(1),
            event -> {
              if (note(event).equals("a1#1")) {
                throw new Broken();
              }
            })) {
      soon(() -> assertThat(running.acknowledged).containsExactly("a1"));
    }
  }

  @Test
  void closingFinishesWhatHasBegunAndTakesNothingElse() throws Exception {
    publish("a1");
    CountDownLatch finish = new CountDownLatch(1);
    var first =
        new RunningWorker(
            client,
            options.concurrency(50),
            event -> {
              note(event);
              finish.await();
            });
    soon(() -> assertThat(calls).hasSize(1));
    CompletableFuture<Void> closed = CompletableFuture.runAsync(first::close);
    soon(() -> assertThat(first.worker.health().state()).isEqualTo(ConsumerHealth.State.CLOSED));
    publish("a2", "b1");

    try (var second = new RunningWorker(client, options, this::note)) {
      soon(() -> assertThat(second.acknowledged).containsExactly("b1"));
      assertThat(closed).isNotDone();
      finish.countDown();
      closed.get();

      assertThat(first.acknowledged).containsExactly("a1");
      assertThat(client.admin().describeGroup(group).members()).hasSize(1);
      soon(() -> assertThat(calls).containsExactly("a1#1", "b1#1", "a2#1"));
    }
  }

  @Test
  void aHandlerThatOutlastsTheCloseTimeoutIsInterruptedAndItsEventHasNotFailed() {
    publish("a1");
    WorkOptions once = options.maxAttempts(1).closeTimeout(Duration.ZERO);
    try (var stuck = new RunningWorker(client, once, this::hang)) {
      soon(() -> assertThat(calls).hasSize(1));
    }

    try (var next = new RunningWorker(client, once, this::note)) {
      soon(() -> assertThat(calls).containsExactly("a1#1", "interrupted", "a1#1"));
    }
  }

  private void hang(ReceivedEvent event) throws InterruptedException {
    if (note(event).equals("a1#1")) {
      try {
        new CountDownLatch(1).await();
      } finally {
        calls.add("interrupted");
      }
    }
  }

  @Test
  void aHandlerIsInterruptedAtItsTimeoutBeforeItsKeyGoesOn() {
    publish("a1", "a2");
    WorkOptions brief = options.concurrency(5).timeout(Duration.ofMillis(700));
    try (var running = new RunningWorker(client, brief, this::hang)) {
      soon(() -> assertThat(running.acknowledged).containsExactly("a1", "a2"));
      assertThat(calls).startsWith("a1#1", "interrupted", "a1#2");
    }
  }

  @Test
  void aRefusedExtensionInterruptsItsHandler() {
    publish("a1", "a2");
    try (var running = new RunningWorker(client, options.concurrency(5), this::hang)) {
      soon(() -> assertThat(calls).hasSize(1));
      cluster.flotilla(0, "group", "retry", group, topic, "0@0", "--end-lease");

      soon(() -> assertThat(running.acknowledged).containsExactly("a1", "a2"));
      assertThat(calls).containsExactly("a1#1", "interrupted", "a1#2", "a2#1");
      assertThat(running.expired).containsExactly("a1");
    }
  }

  @Test
  void aWorkerRunsAtFullConcurrencyAfterItsJobsHaveOutlivedTwoCrashes() {
    try (Producer producer = client.producer()) {
      for (int i = 0; i < 200; i++) {
        var unused = producer.publish(topic, Event.of("key-" + i, "job"));
      }
    }
    var asking =
        ReceiveRequest.newBuilder()
            .setGroup(group)
            .addTopics(topic)
            .setMaxJobs(100)
            .setLeaseMs(100);
    for (int i = 0; i < 2; i++) {
      new StubWorker(cluster.channel(1), asking).next();
      soon(
          () ->
              assertThat(
                      client
                          .admin()
                          .workGroups()
                          .listJobs(group, "", JobFilter.JOB_FILTER_RUNNING, 1))
                  .isEmpty());
    }
    CountDownLatch allRun = new CountDownLatch(100);

    try (var running =
        new RunningWorker(
            client,
            options.concurrency(100),
            event -> {
              allRun.countDown();
              allRun.await();
              note(event);
            })) {
      soon(() -> assertThat(running.acknowledged).hasSize(200));
    }
    assertThat(calls).filteredOn("job#3"::equals).hasSize(100);
  }

  @Test
  void anErrorOfTheHandlerEndsTheWorker() {
    publish("a1");
    Worker worker = client.worker(options);

    assertThatThrownBy(
            () ->
                worker.run(
                    event -> {
                      throw new StackOverflowError("too deep");
                    }))
        .isInstanceOf(StackOverflowError.class);

    assertThat(client.admin().describeGroup(group).members()).isEmpty();
  }

  @Test
  void aRejectedCallEndsTheWorker() {

    publish("a1");
    try (var ordered = new RunningWorker(client, options, this::note)) {
      soon(() -> assertThat(calls).hasSize(1));
      assertRejected(options.unordered(true), ErrorReason.ERROR_REASON_GROUP_KIND);
    }
  }

  private void assertRejected(WorkOptions rejected, ErrorReason reason) {
    try (Worker worker = client.worker(rejected)) {
      assertThatThrownBy(() -> worker.run(this::note))
          .isInstanceOfSatisfying(
              FlotillaClientException.class, e -> assertThat(e.reason()).isEqualTo(reason));
      assertThat(worker.health().state()).isEqualTo(ConsumerHealth.State.FAILED);
    }
  }

  private String work(int exitCode, String flags, String... command) {
    String line = "work " + topic + " --group " + group + " " + flags + " --";
    List<String> words = new ArrayList<>(List.of(line.split(" ", -1)));
    words.addAll(List.of(command));
    return cluster.flotilla(exitCode, words.toArray(String[]::new));
  }

  @Test
  void aCommandGetsTheEventAndItsLastErrorLineIsTheReason() {
    publish("é1", "é2");
    String script =
        "echo $FLOTILLA_KEY $FLOTILLA_TOPIC-$FLOTILLA_PARTITION@$FLOTILLA_OFFSET $(cat)"
            + " $FLOTILLA_ATTEMPT; echo first >&2; echo declined >&2; [ $FLOTILLA_OFFSET = 0 ]";

    String said = work(0, "--max 3 --min-backoff 1ms --max-attempts 2", "sh", "-c", script);

    assertThat(said)
        .containsSubsequence(
            "é " + topic + "-0@0 é1 1",
            "é " + topic + "-0@1 é2 1",
            "@1: attempt 1 failed with exit code 1; it will be retried",
            "é " + topic + "-0@1 é2 2",
            "1 event acknowledged, 2 attempts failed");
    assertThat(cluster.flotilla(0, "group", "jobs", group)).contains("parked", "declined");
  }

  @Test
  void aCommandThatCannotBeStartedCostsNoAttempt(@TempDir Path dir) throws Exception {
    publish("a1");
    Path script = Files.writeString(dir.resolve("charge.sh"), "#!/no/such/shell\n");

    assertThat(work(1, "--max-attempts 1", "no-such-command")).contains("does not exist");
    assertThat(work(1, "--max-attempts 1", script.toString())).contains("not executable");
    assertThat(script.toFile().setExecutable(true)).isTrue();
    assertThat(work(1, "--max-attempts 1", script.toString())).contains("cannot start");

    assertThat(work(0, "--max 1", "printenv", "FLOTILLA_ATTEMPT")).startsWith("1\n");
    assertThat(work(0, "--until-idle 100ms", "cat")).isEqualTo("0 events acknowledged\n");
  }

  @Test
  void aCommandThatTakesTooLongIsKilledWithItsChildren() {
    publish("a1");

    String said = work(0, "--max 1 --job-timeout 500ms", "sh", "-c", "sleep 600 & echo $!; wait");

    assertThat(said).contains("--job-timeout is 500ms", "1 attempt failed");
    Path child = Path.of("/proc", said.lines().findFirst().orElseThrow(), "cwd");
    soon(() -> assertThat(Files.exists(child)).isFalse());
  }

  @Test
  void aHandlerThatIgnoresItsInterruptTakesOnlyOneSlot() {
    Semaphore stuck = new Semaphore(0);
    publish("a1");
    Handler<ReceivedEvent, ?> handler =
        event -> {
          if (note(event).equals("a1#1")) {
            stuck.acquireUninterruptibly();
          }
        };
    try (var running = new RunningWorker(client, options.concurrency(2), handler)) {
      try {
        soon(() -> assertThat(calls).hasSize(1));
        cluster.flotilla(0, "group", "retry", group, topic, "0@0", "--end-lease");
        soon(() -> assertThat(running.expired).containsExactly("a1"));
        publish("b1");

        soon(() -> assertThat(running.acknowledged).containsExactly("b1"));
      } finally {
        stuck.release();
      }
    }
  }
}
