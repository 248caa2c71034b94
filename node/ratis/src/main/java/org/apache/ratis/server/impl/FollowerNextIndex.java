package org.apache.ratis.server.impl;

import java.util.function.Consumer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.RaftLogIndex;

/**
 * The index of the next entry to send to a follower. A response may raise it while the appender
 * builds a request with earlier entries. In Ratis 3.3 the appender then fails, and the follower is
 * rebuilt. Here the higher index stays, as if the response had come a moment later. Thread-safe.
 */
public final class FollowerNextIndex extends RaftLogIndex {

  private FollowerNextIndex(long index) {
    super("nextIndex", index);
  }

  /** Replaces the follower's index. Call it before its appender starts. */
  public static void install(FollowerInfo follower) {
    ((FollowerInfoImpl) follower).nextIndex = new FollowerNextIndex(follower.getNextIndex());
  }

  @Override
  public boolean updateIncreasingly(long index, Consumer<Object> log) {
    return updateToMax(index, log);
  }
}
