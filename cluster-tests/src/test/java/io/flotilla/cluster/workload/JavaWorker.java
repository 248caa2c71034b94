package io.flotilla.cluster.workload;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NackException;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkListener;
import io.flotilla.client.WorkOptions;
import io.flotilla.client.Worker;
import io.flotilla.cluster.check.WorkHistory.Stored;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Jobs.Attempt;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** A worker of the Java client. */
final class JavaWorker extends Client implements WorkListener {
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

  /** One in so many attempts takes seconds, so that its lease is extended. */
  private static final int HANGING = 60;

  /** The worker begins no event with less than twice this much of its lease left. */
  private static final Duration LEASE_LEFT = Duration.ofSeconds(1);

  enum Kind {
    /** From time to time it is closed, and replaced by a new one. */
    REPLACED,
    /** Likewise, and the attempts that take seconds exceed its timeout. */
    TIMING_OUT,
    /** It always has one job that takes minutes. */
    SLOW
  }

  private final Kind kind;
  private final Semaphore longJob = new Semaphore(1);
  private final Jobs jobs;
  private final String name;

  private final FlotillaClient client;
  private final WorkOptions options;
  private final Map<ReceivedEvent, Attempt> attempts =
      Collections.synchronizedMap(new IdentityHashMap<>());

  JavaWorker(TestCluster cluster, Jobs jobs, Kind kind, long seed) {
    super(cluster, "worker " + kind, seed, 0);
    this.kind = kind;
    this.jobs = jobs;
    this.name = "worker " + kind;

    this.client = cluster.login().client();
    WorkOptions usual =
        WorkOptions.of(jobs.group, jobs.topic)
            .clientId(name)
            .concurrency(4)
            .maxAttempts(Jobs.MAX_ATTEMPTS)
            .minBackoff(Jobs.BACKOFF)
            .maxBackoff(Jobs.BACKOFF)
            .deadLetterTopic(jobs.deadLetterTopic);
    this.options = kind == Kind.TIMING_OUT ? usual.timeout(SHORT_TIMEOUT) : usual;
  }

  @Override
  void step() {
    CompletableFuture<Void> running;
    try (Worker worker = client.worker(options.listener(this))) {
      running =
          CompletableFuture.runAsync(
              () -> worker.run(this::handle), task -> new Thread(task, name).start());
      pause(kind == Kind.SLOW ? Long.MAX_VALUE : 10_000 + random.nextInt(50_000));
    }
    running.join();
  }

  private void handle(ReceivedEvent event) throws InterruptedException {
    long leasedUntilNanos = System.nanoTime() + LEASE_LEFT.toNanos();
    Stored stored =
        new Stored(
            event.partition(),
            event.offset(),
            Objects.requireNonNull(event.keyText()),
            Objects.requireNonNull(event.valueText()));
    Attempt attempt = jobs.begin(name, stored, event.deliveryAttempt(), leasedUntilNanos);
    attempts.put(event, attempt);
    jobs.begunInJava.incrementAndGet();
    ThreadLocalRandom dice = ThreadLocalRandom.current();
    if (kind == Kind.SLOW && longJob.tryAcquire()) {
      try {
        var unused = jobs.ending.await(60 + dice.nextInt(60), TimeUnit.SECONDS);
      } finally {
        longJob.release();
      }
    }
    // An interrupt ends the pause.
    pause(dice.nextInt(HANGING) == 0 ? 2 * SHORT_TIMEOUT.toMillis() : dice.nextInt(100));
    if (!attempt.end()) {
      throw NackException.retry("it fails on purpose");
    }
  }

  @Override
  public void acknowledged(ReceivedEvent event) {
    Objects.requireNonNull(attempts.get(event)).confirm();
  }

  @Override
  public void expired(ReceivedEvent event) {
    Attempt attempt = attempts.get(event);
    if (attempt != null) { // Otherwise its handler is about to begin.
      attempt.expire();
    }
  }

  @Override
  public void close() {
    super.close();
    client.close();
  }
}
