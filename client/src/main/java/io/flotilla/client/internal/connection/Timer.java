package io.flotilla.client.internal.connection;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client's timer thread. It runs short delayed tasks and never blocks. A task that fails is
 * logged, and the thread continues. Tasks submitted after it was closed are dropped, because the
 * components that submit them are closed too.
 */
public final class Timer implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Timer.class);

  private final ScheduledThreadPoolExecutor executor =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().daemon().name("flotilla-client-timer").factory());

  Timer() {
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  public void later(Runnable task, long ms) {
    try {
      var unused = executor.schedule(() -> run(task), ms, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("task dropped: the client is closed");
    }
  }

  /** Runs the task periodically. Running the returned handle cancels it. */
  public Runnable every(Runnable task, long ms) {
    var repeating = executor.scheduleWithFixedDelay(() -> run(task), ms, ms, TimeUnit.MILLISECONDS);
    return () -> repeating.cancel(false);
  }

  private void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      if (!executor.isShutdown()) {
        LOG.error("a task of the client failed", e);
      }
    }
  }

  @Override
  public void close() {
    executor.shutdown();
  }
}
