package io.flotilla.node.raft.ratis;

import java.lang.reflect.Field;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitToRun;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a Raft log's cache eviction thread before the log is closed, to avoid a deadlock. Ratis
 * 3.3.0 joins that thread while it holds the log's write lock, for which the thread may be waiting
 * (SegmentedRaftLog.close against checkAndEvictCache). The field is private, so it is read by
 * reflection. If a later Ratis lacks it, this class only logs a warning.
 */
public final class LogCacheEviction {

  private static final Logger LOG = LoggerFactory.getLogger(LogCacheEviction.class);
  private static final String FIELD = "cacheEviction";

  private LogCacheEviction() {}

  public static void stop(RaftServer.Division division) {
    RaftLog log = division.getRaftLog();
    try {
      Field field = log.getClass().getDeclaredField(FIELD);
      field.setAccessible(true);
      if (field.get(log) instanceof AwaitToRun eviction) {
        eviction.close();
      }
    } catch (ReflectiveOperationException e) {
      LOG.warn(
          "could not stop the cache eviction thread, so closing a Raft log may deadlock: {} has no"
              + " field {}",
          log.getClass(),
          FIELD,
          e);
    }
  }
}
