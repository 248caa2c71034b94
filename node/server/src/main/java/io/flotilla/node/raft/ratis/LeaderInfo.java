package io.flotilla.node.raft.ratis;

import io.flotilla.node.raft.group.Follower;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LeaderInfoProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.server.DivisionInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a leader's view of its followers from Ratis. Stateless. */
public final class LeaderInfo {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderInfo.class);

  private LeaderInfo() {}

  /** The followers of a leader. */
  public static List<Follower> followers(DivisionInfo info) {
    LeaderInfoProto leader = of(info);
    long[] matches = info.getFollowerMatchIndices();
    if (matches == null) { // This replica has just lost leadership.
      return List.of();
    }
    int known = Math.min(matches.length, leader.getFollowerInfoCount());
    List<Follower> followers = new ArrayList<>(known);
    for (int i = 0; i < known; i++) {
      ServerRpcProto rpc = leader.getFollowerInfo(i);
      followers.add(
          new Follower(
              rpc.getId().getId().toStringUtf8(),
              rpc.getLastRpcElapsedTimeMs(),
              Math.max(0, info.getLastAppliedIndex() - matches[i])));
    }
    return followers;
  }

  /** Empty if the replica is not the leader or is stepping down. */
  public static LeaderInfoProto of(DivisionInfo info) {
    return info.isLeader() ? role(info).getLeaderInfo() : LeaderInfoProto.getDefaultInstance();
  }

  /**
   * The replica's role; empty while a leader steps down. Ratis 3.3 asserts that the current term is
   * the leader's own, which is false at that moment.
   */
  public static RoleInfoProto role(DivisionInfo info) {
    try {
      return info.getRoleInfoProto();
    } catch (IllegalStateException e) {
      LOG.debug("another term has begun meanwhile", e);
      return RoleInfoProto.getDefaultInstance();
    }
  }
}
