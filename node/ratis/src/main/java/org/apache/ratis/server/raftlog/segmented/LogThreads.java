package org.apache.ratis.server.raftlog.segmented;

import com.google.common.util.concurrent.ForwardingExecutorService;
import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;

/**
 * Makes the two threads of a Raft log end safely when Ratis 3.3 closes the log.
 *
 * <p>The cache eviction thread is stopped first, to avoid a deadlock. Ratis joins that thread while
 * it holds the log's write lock, for which the thread may be waiting.
 *
 * <p>The writer thread gets five minutes to finish its write. Ratis waits for three seconds. Then
 * it closes the file and frees the buffer, even if the thread still uses them.
 */
public final class LogThreads {

  private static final Duration WRITE_MAX = Duration.ofMinutes(5);

  private LogThreads() {}

  /** Call before the replica is closed. */
  public static void prepareClose(RaftServer.Division division) {
    SegmentedRaftLog log = (SegmentedRaftLog) division.getRaftLog();
    log.cacheEviction.close();
    SegmentedRaftLogWorker worker = log.fileLogWorker;
    worker.workerThreadExecutor = patient(worker.workerThreadExecutor);
  }

  private static ExecutorService patient(ExecutorService writer) {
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
}
