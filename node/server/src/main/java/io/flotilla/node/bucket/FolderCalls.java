package io.flotilla.node.bucket;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.flotilla.task.TaskThread;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs a node's calls to folders on platform threads of their own. A file system that hangs ignores
 * interrupts, and would keep the threads that other buckets need. So a caller always returns at the
 * timeout or an interrupt. Thread-safe.
 */
final class FolderCalls implements AutoCloseable {

  static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** More than all threads that use a folder. So only calls that were given up reach it. */
  private static final int CALLS_A_FOLDER_MAX = 128;

  private static final int CALLS_MAX = 4 * CALLS_A_FOLDER_MAX;

  /** A call to the file system. */
  interface Call<T> {
    T call() throws IOException;
  }

  /** One without a result. */
  interface Action {
    void run() throws IOException;
  }

  private final Duration timeout;
  private final Multiset<Path> running = ConcurrentHashMultiset.create();
  private final ExecutorService threads =
      TaskThread.pool(TaskThread.daemons("flotilla-folder"), CALLS_MAX, 0);

  FolderCalls(Duration timeout) {
    this.timeout = timeout;
  }

  void run(Path root, Action action) throws IOException {
    var unused =
        call(
            root,
            () -> {
              action.run();
              return root;
            });
  }

  /** After a timeout, the call may still take effect. */
  <T> T call(Path root, Call<T> call) throws IOException {
    BucketRules.checkInterrupt();
    Future<T> answer = start(root, call);
    try {
      return answer.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the call was interrupted");
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    } catch (TimeoutException e) {
      throw new IOException("the file system has not answered in " + timeout.toSeconds() + " s", e);
    } finally {
      answer.cancel(true);
    }
  }

  private <T> Future<T> start(Path root, Call<T> call) throws IOException {
    String hangs = "too many earlier calls still wait for the file system";
    if (running.count(root) >= CALLS_A_FOLDER_MAX) {
      throw new IOException(hangs);
    }
    try {
      return threads.submit(() -> {
        running.add(root);
        try {
          return call.call();
        } finally {
          running.remove(root);
        }
      });
    } catch (RejectedExecutionException e) {
      throw new IOException(threads.isShutdown() ? "the node is stopping" : hangs, e);
    }
  }

  /** Does not wait for calls that have begun. */
  @Override
  public void close() {
    threads.shutdownNow();
  }
}
