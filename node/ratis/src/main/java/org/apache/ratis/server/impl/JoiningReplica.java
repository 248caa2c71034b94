package org.apache.ratis.server.impl;

import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.LifeCycle;

/** Takes steps for a joining replica that Ratis would put off for ever. Thread-safe. */
public final class JoiningReplica {

  /** Entries that a new member may lack when it becomes a voter. They briefly delay commits. */
  public static final int GAP_ENTRIES = 64;

  private JoiningReplica() {}

  /**
   * Lets a new member lack one second of entries. A distant one is always a round trip behind. With
   * Ratis' fixed gap, it would never join a busy group.
   */
  public static void adaptGap(RaftServer.Division division, int entriesPerSecond) {
    ((RaftServerImpl) division)
        .getRole()
        .getLeaderState()
        .ifPresent(leader -> leader.stagingCatchupGap = Math.max(GAP_ENTRIES, entriesPerSecond));
  }

  /**
   * Makes the replica a follower if it is still waiting to start. Returns whether it was.
   *
   * @throws IllegalStateException if the replica is closed meanwhile
   */
  public static boolean startAsFollower(RaftServer.Division division) {
    synchronized (division) { // the lock that Ratis holds when an append does the same
      if (division.getInfo().getLifeCycleState() != LifeCycle.State.STARTING) {
        return false;
      }
      ((RaftServerImpl) division).startAsPeer(RaftPeerRole.FOLLOWER);
      return true;
    }
  }

  /**
   * Lets a leader give up adding a member that has been silent for a time. Ratis 3.3 checks that
   * only when the group is idle, or the member answers. A busy group would never change its members
   * again.
   */
  public static void giveUpIfSilent(RaftServer.Division division, long silentMsMax) {
    LeaderStateImpl leader = ((RaftServerImpl) division).getRole().getLeaderState().orElse(null);
    if (leader != null && leader.inStagingState()) {
      leader
          .getLogAppenders()
          .map(LogAppender::getFollower)
          // For a member, the call would keep the group from ever being idle.
          .filter(one -> leader.isBootStrappingPeer(one.getId()))
          .filter(one -> one.getLastRpcResponseTime().elapsedTimeMs() > silentMsMax)
          .forEach(leader::onFollowerSuccessAppendEntries); // This only queues the check.
    }
  }
}
