package io.flotilla.task;

import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A daemon thread that runs periodic and one-off tasks, one at a time. An exception is logged and
 * the thread continues. An exception that repeats is logged once a minute. After the thread has
 * ended, tasks are dropped. Thread-safe.
 */
public final class TaskThread implements TimedExecutor, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(TaskThread.class);
  private static final Duration END_MAX = Duration.ofSeconds(10);
  private static final Duration FINISH_MAX = Duration.ofSeconds(30);
  private static final long IDLE_SECONDS_MAX = 30;
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private final String name;
  private final String failure;
  private final ScheduledThreadPoolExecutor pool;
  private volatile @Nullable Thread thread;
  private volatile boolean interrupted;

  /** The last exception's text; empty after a successful task. Confined to the thread. */
  private String thrown = "";

  private long loggedNanos;

  /**
   * @param failure what is logged when a task throws
   */
  public TaskThread(String name, String failure) {
    this.name = name;
    this.failure = failure;
    this.pool =
        new ScheduledThreadPoolExecutor(
            1,
            work -> {
              Thread begun = daemons(name).newThread(work);
              thread = begun;
              return begun;
            },
            new ThreadPoolExecutor.DiscardPolicy());
    pool.setRemoveOnCancelPolicy(true);
    pool.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public void repeat(Duration first, Duration pause, Runnable task) {
    var unused =
        pool.scheduleWithFixedDelay(
            () -> run(task), first.toNanos(), pause.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  public Runnable after(Duration delay, Runnable task) {
    Future<?> timer = pool.schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
    return () -> timer.cancel(false);
  }

  /** Runs the task once, after the tasks that are already queued. */
  @Override
  public void execute(Runnable task) {
    pool.execute(() -> run(task));
  }

  private void run(Runnable task) {
    try {
      task.run();
      thrown = "";
    } catch (RuntimeException | Error e) {
      boolean logged =
          thrown.equals(e.toString()) && System.nanoTime() - loggedNanos < LOG_INTERVAL.toNanos();
      if (interrupted || logged) {
        LOG.debug(failure, e);
      } else {
        LOG.error(failure, e);
        loggedNanos = System.nanoTime();
      }
      thrown = e.toString();
    }
  }

  /** Interrupts the running task, drops the others, and waits like {@link #end}. */
  @Override
  public void close() {
    interrupted = true;
    pool.shutdownNow();
    awaitEnd(END_MAX);
  }

  /**
   * Runs the one-off tasks that are due, drops the others, and waits up to 30 s for the thread to
   * end. Interrupts nothing, so it suits tasks that write files.
   */
  public void finish() {
    pool.shutdown();
    awaitEnd(FINISH_MAX);
  }

  private void awaitEnd(Duration max) {
    if (!Thread.currentThread().equals(thread)) { // A thread cannot wait for itself.
      end(pool, name, max);
    }
  }

  /** Makes daemon threads of that name, for a pool. */
  public static ThreadFactory daemons(String name) {
    return Thread.ofPlatform().daemon().name(name).factory();
  }

  /** Makes virtual threads of that name, for work that waits only for a network. */
  public static ThreadFactory virtual(String name) {
    return Thread.ofVirtual().name(name).factory();
  }

  /** A pool that rejects a task when both limits are reached. Its idle threads end. */
  public static ThreadPoolExecutor pool(ThreadFactory threads, int runningMax, int waitingMax) {
    var pool =
        new ThreadPoolExecutor(
            waitingMax == 0 ? 0 : runningMax,
            runningMax,
            IDLE_SECONDS_MAX,
            TimeUnit.SECONDS,
            waitingMax == 0 ? new SynchronousQueue<>() : new LinkedBlockingQueue<>(waitingMax),
            threads);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** Waits up to 10 s for a pool that was shut down. Logs a warning if it still runs. */
  public static void end(ExecutorService threads, String name) {
    end(threads, name, END_MAX);
  }

  /** The same, with another timeout. */
  public static void end(ExecutorService threads, String name, Duration max) {
    try {
      if (!threads.awaitTermination(max.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("{} threads did not stop within {} s; continuing shutdown", name, max.toSeconds());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
