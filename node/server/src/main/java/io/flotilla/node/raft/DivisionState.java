package io.flotilla.node.raft;

import io.flotilla.node.model.CopyState;
import io.flotilla.node.raft.group.OpenRaftGroups;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.group.RaftMemberState;
import io.flotilla.node.raft.interceptor.ApplyBacklogInterceptor.Progress;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the state of a Raft server's divisions. "Division" is Ratis' term for a replica. Stateless.
 */
final class DivisionState {

  private static final Logger LOG = LoggerFactory.getLogger(DivisionState.class);

  private DivisionState() {}

  /** The state of the replica as a member of its group. */
  static RaftMemberState memberState(RaftServer.Division division, long lastApplied) {
    DivisionInfo info = division.getInfo();
    RaftConfiguration members = division.getRaftConf();
    boolean member =
        info.isAlive()
            && members.getPeer(division.getId()) != null
            && members.getPreviousPeers().isEmpty();
    if (member && info.getLeaderId() != null) {
      return members.getLogEntryIndex() <= lastApplied
          ? RaftMemberState.LED
          : RaftMemberState.OUTSIDE;
    }
    // After a restart nothing is applied without a leader, not even the configuration entry.
    boolean empty =
        lastApplied < 0 && division.getRaftLog().getNextIndex() <= RaftLog.LEAST_VALID_LOG_INDEX;
    return member && !empty ? RaftMemberState.LEADERLESS : RaftMemberState.OUTSIDE;
  }

  /** The replica's log position and known members. */
  static CopyState copy(RaftServer.Division division) {
    TermIndex applied = division.getStateMachine().getLastAppliedTermIndex();
    TermIndex logged = division.getRaftLog().getLastEntryTermIndex();
    return copy(division, logged == null || logged.compareTo(applied) < 0 ? applied : logged);
  }

  private static CopyState copy(RaftServer.Division division, TermIndex last) {
    DivisionInfo info = division.getInfo();
    RaftConfiguration members = division.getRaftConf();
    return new CopyState(
        Objects.toString(info.getLeaderId(), ""),
        members.getCurrentPeers().stream().map(peer -> peer.getId().toString()).toList(),
        members.getPreviousPeers().stream().map(peer -> peer.getId().toString()).toList(),
        last.getTerm(),
        last.getIndex());
  }

  static boolean isMajority(RaftServer.Division division, Predicate<String> peers) {
    return copy(division, TermIndex.INITIAL_VALUE).isMajority(peers);
  }

  /** The first entry that is committed and not applied, or that only a follower has synced. */
  static long awaitsDisk(RaftServer.Division division) {
    if (!division.getInfo().getLifeCycleState().isRunning()) {
      return RaftLog.INVALID_LOG_INDEX;
    }
    long applied = division.getStateMachine().getLastAppliedTermIndex().getIndex();
    if (applied < division.getRaftLog().getLastCommittedIndex()) {
      return applied + 1;
    }
    long flushed = Math.max(applied, division.getRaftLog().getFlushIndex());
    long[] matches = division.getInfo().getFollowerMatchIndices();
    boolean overtaken = matches != null && Arrays.stream(matches).anyMatch(at -> at > flushed);
    return overtaken ? flushed + 1 : RaftLog.INVALID_LOG_INDEX;
  }

  /** Counts the server's groups, and how many of them are running. */
  static OpenRaftGroups opened(RaftServer server) {
    int open = 0;
    int all = 0;
    for (RaftGroupId id : server.getGroupIds()) {
      all++;
      open += runs(server, id) ? 1 : 0;
    }
    return new OpenRaftGroups(open, all);
  }

  private static boolean runs(RaftServer server, RaftGroupId id) {
    try {
      return server.getDivision(id).getInfo().getLifeCycleState().isRunning();
    } catch (IOException e) {
      LOG.debug("replica was closed meanwhile raftGroup={}", RaftGroupIds.fromRatis(id), e);
      return false;
    }
  }

  /** How far the replica has applied what is committed; null if the group is not open here. */
  static @Nullable Progress progress(RaftServer server, RaftGroupId group) {
    try {
      RaftServer.Division division = server.getDivision(group);
      DivisionInfo info = division.getInfo();
      return info.isAlive() // Includes a joining replica, which is not "running" yet.
          ? new Progress(info.getLastAppliedIndex(), division.getRaftLog().getLastCommittedIndex())
          : null;
    } catch (IOException | IllegalStateException e) { // A group that is opening has no log yet.
      LOG.debug("replica was closed meanwhile raftGroup={}", RaftGroupIds.fromRatis(group), e);
      return null;
    }
  }

  /** The last flushed index of the group's Raft log; negative if the group is not open here. */
  static long flushedIndex(RaftServer server, RaftGroupId group) {
    try {
      return server.getDivision(group).getRaftLog().getFlushIndex();
    } catch (IOException e) {
      LOG.debug("replica was closed meanwhile raftGroup={}", RaftGroupIds.fromRatis(group), e);
      return RaftLog.INVALID_LOG_INDEX;
    }
  }

  /** Whether the group is open here, with an empty log and no members. */
  static boolean hasNoConfiguration(RaftServer server, RaftGroupId group) {
    try {
      RaftServer.Division division = server.getDivision(group);
      return division.getRaftLog().getNextIndex() == 0
          && division.getRaftConf().getCurrentPeers().isEmpty();
    } catch (IOException e) {
      return false; // It is not open here.
    }
  }
}
