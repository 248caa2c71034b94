package io.flotilla.node.raft.ratis;

import com.google.common.util.concurrent.ForwardingExecutorService;
import com.google.common.util.concurrent.Uninterruptibles;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitToRun;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the two threads of a Raft log end safely when Ratis 3.3.0 closes the log.
 *
 * <p>The cache eviction thread is stopped first, to avoid a deadlock. Ratis joins that thread while
 * it holds the log's write lock, for which the thread may be waiting.
 *
 * <p>The writer thread gets five minutes to finish its write. Ratis waits for three seconds. Then
 * it closes the file and frees the buffer, even if the thread still uses them.
 *
 * <p>The fields are private, so they are accessed by reflection. If a later Ratis lacks them, this
 * class only logs a warning.
 */
public final class LogThreads {

  private static final Logger LOG = LoggerFactory.getLogger(LogThreads.class);
  private static final Duration WRITE_MAX = Duration.ofMinutes(5);

  private LogThreads() {}

  /** Call before the replica is closed. */
  public static void prepareClose(RaftServer.Division division) {
    RaftLog log = division.getRaftLog();
    try {
      if (field(log, "cacheEviction").get(log) instanceof AwaitToRun eviction) {
        eviction.close();
      }
      Object worker = field(log, "fileLogWorker").get(log);
      Field executor = field(worker, "workerThreadExecutor");
      executor.set(worker, withLongTimeout((ExecutorService) executor.get(worker)));
    } catch (ReflectiveOperationException e) {
      LOG.warn("closing a Raft log may deadlock or fail: cannot access a Ratis field", e);
    }
  }

  private static ExecutorService withLongTimeout(ExecutorService writer) {
    return new ForwardingExecutorService() {
      @Override
      protected ExecutorService delegate() {
        return writer;
      }

      @Override
      public boolean awaitTermination(long timeout, TimeUnit unit) {
        return Uninterruptibles.awaitTerminationUninterruptibly(writer, WRITE_MAX);
      }
    };
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
