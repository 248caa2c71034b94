package io.flotilla.client.internal.publish;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes the futures of one partition in order, which runs the callbacks that users have chained
 * to them. It borrows a thread for that, so a callback delays neither responses nor timeouts. If a
 * callback blocks, another thread continues after it. The producer's buffer bounds the queue.
 * Thread-safe.
 */
public final class Callbacks {
  private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);
  private static final ScopedValue<Boolean> RUNNING = ScopedValue.newInstance();

  /** A callback is blocked after this many checks: a second, without pauses of the process. */
  private static final int CHECKS_MAX = 5;

  /** With this many blocked callbacks, the partition's other futures wait for them. */
  private static final int BLOCKED_MAX = 4;

  private record Task(int steps, IntConsumer step, AtomicInteger next) {}

  private final String partition;
  private final CallbackWorkers workers;
  private final Queue<Task> tasks = new ArrayDeque<>();
  private volatile boolean due; // there are tasks, and no worker
  private volatile long worker; // the number of the only worker that may begin a step
  private final Map<Long, CompletableFuture<Void>> blocked = new HashMap<>(); // by worker
  private int checks;
  private int checkedStep;

  Callbacks(String partition, CallbackWorkers workers) {
    this.partition = partition;
    this.workers = workers;
  }

  /** Queues the steps from 0 to {@code steps - 1}. Call {@link #start} afterwards. */
  synchronized void add(int steps, IntConsumer step) {
    if (tasks.isEmpty()) {
      due = true;
    }
    tasks.add(new Task(steps, step, new AtomicInteger()));
  }

  /**
   * Starts a worker if one is needed. Hold no lock: a closed client has only the caller's thread.
   */
  void start() {
    if (!due) {
      return;
    }
    long number;
    synchronized (this) {
      if (!due) {
        return;
      }
      due = false;
      number = worker;
    }
    startWorker(number);
  }

  private void startWorker(long number) {
    workers.start(() -> ScopedValue.where(RUNNING, true).run(() -> work(number)));
  }

  private void work(long number) {
    Task task = next(number);
    while (task != null) {
      int step;
      while (worker == number && (step = task.next().getAndIncrement()) < task.steps()) {
        task.step().accept(step);
      }
      task = next(number);
      if (task != null && workers.hasWaiting()) { // Partitions take turns.
        startWorker(number);
        return;
      }
    }
  }

  private synchronized @Nullable Task next(long number) {
    if (worker != number) {
      Objects.requireNonNull(blocked.remove(number)).complete(null);
      return null;
    }
    checks = 0;
    if (tasks.element().next().get() >= tasks.element().steps()) {
      tasks.remove();
    }
    return tasks.peek();
  }

  /** Replaces a worker that stays in one callback. The timer calls it, and then {@link #start}. */
  synchronized void checkBlocked() {
    int step = tasks.isEmpty() ? 0 : tasks.element().next().get();
    checks = step > 0 && step == checkedStep && !due ? checks + 1 : 0;
    checkedStep = step;
    if (checks >= CHECKS_MAX && blocked.size() < BLOCKED_MAX) {
      LOG.warn(
          "a callback of publish blocks, and later ones run before it ends; use thenAcceptAsync"
              + " partition={}",
          partition);
      blocked.put(worker, new CompletableFuture<>());
      checks = 0;
      worker++;
      due = true;
    }
  }

  /** Completes when the callbacks that are blocked now have ended. */
  synchronized CompletableFuture<Void> unblocked() {
    return CompletableFuture.allOf(blocked.values().toArray(CompletableFuture[]::new));
  }

  /** Whether the current thread is running a callback. */
  public static boolean running() {
    return RUNNING.isBound();
  }

  /** Throws if this thread must not block. */
  static void beforeWaiting(String call) {
    if (running()) {
      throw new IllegalStateException(
          call
              + " cannot wait in a callback: its thread completes the futures. Continue with"
              + " thenCompose(position -> producer.publish(...)), or wait in a thread of your"
              + " own, as with thenAcceptAsync");
    }
  }
}
