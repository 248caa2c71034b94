package io.flotilla.node.router;

import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.group.RaftGroupStatus;
import io.flotilla.proto.state.v1.RaftGroupLeader;
import io.flotilla.proto.state.v1.ReportLeaders;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * This node's view of the metadata's Raft group. A voter reads it from its own replica, an observer
 * from the last response of a voter. Thread-safe.
 *
 * @param feed serves the metadata to observers
 */
public record MetadataRaftGroup(
    RaftHost raft, MetadataImages images, MetadataObserver observer, MetadataFeed feed) {

  /** The time allowed for an observer's fetch, including its write to disk. */
  private static final Duration FETCH_TIME = Duration.ofMillis(800);

  /** The local replica, if this node takes its metadata from it; otherwise null. */
  private @Nullable Replica replica() {
    Replica replica = raft.replica(RaftGroupIds.METADATA);
    return replica != null
            && (!observer.isObserving() || replica.status().role() == RaftGroupStatus.Role.LEADER)
        ? replica
        : null;
  }

  /** The route to the metadata leader. */
  Route leader(Router router) {
    RaftGroupLeader told = raft.conditions().toldLeader(RaftGroupIds.METADATA, term());
    if (told != null) {
      return router.there(told.getNodeId(), told.getTerm(), "the metadata");
    }
    Replica replica = replica();
    if (replica == null && !observer.isObserving()) {
      return new Route.Nowhere("the cluster is not formed yet");
    }
    int leader = observer.lastResponse().getLeader();
    if (replica != null) {
      RaftGroupStatus status = replica.status();
      if (status.role() == RaftGroupStatus.Role.LEADER) {
        return status.ready()
            ? new Route.Here()
            : new Route.Nowhere("the new leader of the metadata is not ready yet");
      }
      leader = status.leaderPeer().isEmpty() ? 0 : NodeIdentity.nodeIdOf(status.leaderPeer());
    }
    return leader == 0 || leader == router.nodeId()
        ? new Route.Nowhere("the metadata has no leader at the moment")
        : router.there(leader, term(), "the metadata");
  }

  /** The term of the metadata leader. */
  public long term() {
    Replica replica = replica();
    return replica == null ? observer.lastResponse().getTerm() : replica.status().term();
  }

  /** Completes when this node has all metadata that the leader has committed so far. */
  CompletableFuture<Void> catchUp() {
    Replica replica = replica();
    if (replica != null) {
      return replica.readBarrier();
    }
    return observer.isObserving()
        ? observer.catchUp()
        : CompletableFuture.failedFuture(
            FlotillaException.notLeader("the cluster is not formed yet", null));
  }

  /** The longest time that catching up takes in a healthy cluster. */
  Duration catchUpTime() {
    Replica replica = replica();
    return replica == null ? FETCH_TIME : replica.heartbeat();
  }

  /** This node's leaderships that the metadata does not show yet. They are hints for routing. */
  public ReportLeaders missingLeaders() {
    int self = NodeIdentity.nodeIdOf(raft.peerId());
    ReportLeaders.Builder leaders = ReportLeaders.newBuilder();
    for (long group : raft.groups()) {
      Replica replica = raft.replica(group);
      RaftGroupInfo known = images.get().groups().get(group);
      if (group == RaftGroupIds.METADATA || replica == null || known == null) {
        continue;
      }
      RaftGroupStatus status = replica.status();
      boolean shown = known.leaderNode() == self && known.leaderTerm() == status.term();
      boolean current =
          raft.recoveries(group) == known.recoveries() && !raft.divergence().isStopped(group);
      if (status.ready() && !shown && current) {
        leaders
            .addLeadersBuilder()
            .setRaftGroup(group)
            .setTerm(status.term())
            .setNodeId(self)
            .setRecoveries(known.recoveries());
      }
    }
    return leaders.build();
  }

  /** On the metadata leader: the known leaders of all Raft groups. */
  public List<RaftGroupLeader> leaders() {
    ReportLeaders.Builder all = ReportLeaders.newBuilder();
    int self = NodeIdentity.nodeIdOf(raft.peerId());
    all.addLeadersBuilder().setRaftGroup(RaftGroupIds.METADATA).setNodeId(self).setTerm(term());
    for (RaftGroupInfo group : images.get().groups().values()) {
      if (group.group() != RaftGroupIds.METADATA && group.leaderNode() != 0) {
        all.addLeadersBuilder()
            .setRaftGroup(group.group())
            .setNodeId(group.leaderNode())
            .setTerm(group.leaderTerm())
            .setRecoveries(group.recoveries());
      }
    }
    return all.getLeadersList();
  }

  /** The voters' node ids, in ascending order. */
  public List<Integer> voters() {
    List<String> members =
        observer.isObserving()
            ? observer.lastResponse().getMembersList()
            : raft.members().of(RaftGroupIds.METADATA);
    return images.get().nodes().values().stream()
        .filter(node -> members.contains(node.peerId()))
        .map(NodeInfo::nodeId)
        .toList();
  }

  /** Whether a peer's vote counts, or may be needed. An observer cannot know, and returns true. */
  public boolean mayNeed(String peerId) {
    return observer.isObserving()
        || raft.members().index(RaftGroupIds.METADATA) < 0
        || raft.members().of(RaftGroupIds.METADATA).contains(peerId);
  }
}
