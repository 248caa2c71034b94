package org.apache.ratis.server.impl;

import java.lang.reflect.Field;
import java.util.function.Consumer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.RaftLogIndex;

/**
 * The index of the next entry to send to a follower. A response may raise it while the appender
 * builds a request with earlier entries. In Ratis 3.3.0 the appender then fails, and the follower
 * is rebuilt. Here the higher index stays, as if the response had come a moment later. Thread-safe.
 */
public final class FollowerNextIndex extends RaftLogIndex {

  private FollowerNextIndex(long index) {
    super("nextIndex", index);
  }

  /** Replaces the follower's index. Call it before its appender starts. */
  public static void install(FollowerInfo follower) {
    try {
      Field index = FollowerInfoImpl.class.getDeclaredField("nextIndex");
      index.setAccessible(true);
      index.set(follower, new FollowerNextIndex(follower.getNextIndex()));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this version of Ratis is not supported; see docs/ratis.md", e);
    }
  }

  @Override
  public boolean updateIncreasingly(long index, Consumer<Object> log) {
    return updateToMax(index, log);
  }
}
