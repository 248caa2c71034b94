package io.flotilla.node.raft;

import com.google.common.collect.MapMaker;
import io.flotilla.node.raft.group.PeerNameResolver;
import io.flotilla.node.raft.group.RaftGroupUuids;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.JoiningReplica;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the Raft configuration of the groups on this node. On the leader, changes it by one member
 * at a time. Thread-safe; futures complete on Ratis's threads.
 */
public final class RaftMembership {

  private static final Logger LOG = LoggerFactory.getLogger(RaftMembership.class);

  private static final long SILENT_MS_MAX = 10_000;

  private record Commit(long index, long nanos) {}

  /** As of the last check. */
  private final Map<RaftServer.Division, Commit> commits = new MapMaker().weakKeys().makeMap();

  private final RaftServer server;
  private final RaftGroupUuids ids;
  private final ClientId clientId;

  RaftMembership(RaftServer server, RaftGroupUuids ids, ClientId clientId) {
    this.server = server;
    this.ids = ids;
    this.clientId = clientId;
  }

  /**
   * The voting members' peer ids; empty when the group is not open here, or this node has not
   * joined.
   */
  public List<String> of(long group) {
    try {
      return server.getDivision(ids.of(group)).getRaftConf().getCurrentPeers().stream()
          .map(peer -> peer.getId().toString())
          .toList();
    } catch (IOException e) {
      LOG.debug("replica is not open here raftGroup={}", group, e);
      return List.of();
    }
  }

  /**
   * The Raft index of the current configuration. Negative while a change is incomplete, because it
   * could still be lost if the leader fails.
   */
  public long index(long group) {
    try {
      RaftServer.Division division = server.getDivision(ids.of(group));
      RaftConfiguration members = division.getRaftConf();
      long applied = division.getStateMachine().getLastAppliedTermIndex().getIndex();
      return members.getPreviousPeers().isEmpty() && members.getLogEntryIndex() <= applied
          ? members.getLogEntryIndex()
          : -1;
    } catch (IOException e) {
      LOG.debug("replica is not open here raftGroup={}", group, e);
      return -1;
    }
  }

  /**
   * Replaces a member. The successor must have opened the group without members, and catches up
   * before it votes. Fails if this node is not the leader, another change is in flight, the
   * membership has changed meanwhile, or the successor does not catch up. After a failure, either
   * nothing has changed or the next leader completes the change.
   */
  public CompletableFuture<Void> replace(long group, String gone, String successor) {
    List<String> now = of(group);
    return change(
        group, now, now.stream().map(peer -> peer.equals(gone) ? successor : peer).toList());
  }

  /**
   * Helps a distant new member to join, and fails a change whose new member has been silent for ten
   * seconds. Call it regularly.
   */
  public void checkJoining(long group) {
    try {
      RaftServer.Division division = server.getDivision(ids.of(group));
      JoiningReplica.giveUpIfSilent(division, SILENT_MS_MAX);
      Commit now = new Commit(division.getRaftLog().getLastCommittedIndex(), System.nanoTime());
      Commit last = commits.put(division, now);
      if (last != null) {
        JoiningReplica.adaptGap(
            division, (int) ((now.index - last.index) * 1e9 / (now.nanos - last.nanos)));
      }
    } catch (IOException e) {
      LOG.debug("replica is not open here raftGroup={}", group, e);
    }
  }

  /** Adds a member, under the same conditions as {@link #replace}. */
  public CompletableFuture<Void> add(long group, String member) {
    List<String> now = of(group);
    return change(group, now, Stream.concat(now.stream(), Stream.of(member)).toList());
  }

  /** Removes a member that is not the leader, under the same conditions as {@link #replace}. */
  public CompletableFuture<Void> remove(long group, String member) {
    List<String> now = of(group);
    return change(group, now, now.stream().filter(peer -> !peer.equals(member)).toList());
  }

  private CompletableFuture<Void> change(long group, List<String> now, List<String> next) {
    try {
      return server
          .setConfigurationAsync(
              new SetConfigurationRequest(
                  clientId,
                  server.getId(),
                  ids.of(group),
                  CallIds.next(),
                  SetConfigurationRequest.Arguments.newBuilder()
                      .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                      .setServersInCurrentConf(now.stream().map(PeerNameResolver::peer).toList())
                      .setServersInNewConf(next.stream().map(PeerNameResolver::peer).toList())
                      .build()))
          .thenAccept(RaftMembership::check);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static void check(RaftClientReply reply) {
    if (!reply.isSuccess()) {
      throw new IllegalStateException("the members were not changed", reply.getException());
    }
  }
}
