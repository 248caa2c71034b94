package io.flotilla.cluster.workload;

import io.flotilla.cluster.check.WorkHistory.Answer;
import io.flotilla.cluster.check.WorkHistory.Run;
import io.flotilla.cluster.check.WorkHistory.Stored;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** What the workers of a {@link JobLoad} share: settings, failures and notes. Thread-safe. */
final class Jobs {
  static final int MAX_ATTEMPTS = 3;
  static final Duration BACKOFF = Duration.ofMillis(400);

  /** One event in so many always fails. */
  private static final int POISON = 30;

  /** One in so many attempts of the other events fails. */
  private static final int UNLUCKY = 8;

  final String topic;
  final String group;
  final String deadLetterTopic;
  final Set<String> begunKeys = ConcurrentHashMap.newKeySet();
  final AtomicInteger begunInJava = new AtomicInteger();

  /** Ends the jobs that take minutes. */
  final CountDownLatch ending = new CountDownLatch(1);

  private final Queue<Attempt> attempts = new ConcurrentLinkedQueue<>();

  /** The notes about a delivery. */
  static final class Attempt {
    private final String worker;
    private final Stored event;
    private final int number;
    private final long leasedUntilNanos;
    private final long beganNanos = System.nanoTime();
    private volatile long endedNanos = beganNanos;
    private volatile Answer answer = Answer.NONE;
    private volatile @Nullable Long confirmedNanos;
    private volatile boolean expired;

    private Attempt(String worker, Stored event, int number, long leasedUntilNanos) {
      this.leasedUntilNanos = leasedUntilNanos;
      this.worker = worker;
      this.event = event;
      this.number = number;
    }

    /** Returns whether the event was processed. */
    boolean end() {
      boolean fails =
          event.value().hashCode() % POISON == 0
              || Thread.currentThread().isInterrupted()
              || ThreadLocalRandom.current().nextInt(UNLUCKY) == 0;
      endedNanos = System.nanoTime();
      answer = fails ? Answer.NACK : Answer.ACK;
      return !fails;
    }

    void confirm() {
      confirmedNanos = System.nanoTime();
    }

    void expire() {
      expired = true;
    }

    private Run run() {
      return new Run(
          worker,
          event,
          number,
          beganNanos,
          leasedUntilNanos,
          endedNanos,
          answer,
          confirmedNanos,
          expired);
    }
  }

  Jobs(String topic) {
    this.topic = topic;
    this.group = topic + "-workers";
    this.deadLetterTopic = topic + "-dead";
  }

  Attempt begin(String worker, Stored event, int number, long leasedUntilNanos) {
    begunKeys.add(event.key());
    Attempt attempt = new Attempt(worker, event, number, leasedUntilNanos);
    attempts.add(attempt);
    return attempt;
  }

  List<Run> runs() {
    return attempts.stream().map(Attempt::run).toList();
  }
}
