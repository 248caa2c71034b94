package io.flotilla.node.raft.ratis;

import org.apache.ratis.proto.RaftProtos.LeaderInfoProto;
import org.apache.ratis.server.DivisionInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a leader's view of its followers from Ratis. Stateless. */
public final class LeaderInfo {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderInfo.class);

  private LeaderInfo() {}

  /**
   * Empty if the replica is not the leader or is stepping down. Ratis 3.3.0 asserts that the
   * current term is the leader's own, which is false while it steps down.
   */
  public static LeaderInfoProto of(DivisionInfo info) {
    if (!info.isLeader()) {
      return LeaderInfoProto.getDefaultInstance();
    }
    try {
      return info.getRoleInfoProto().getLeaderInfo();
    } catch (IllegalStateException e) {
      LOG.debug("another term has begun meanwhile", e);
      return LeaderInfoProto.getDefaultInstance();
    }
  }
}
