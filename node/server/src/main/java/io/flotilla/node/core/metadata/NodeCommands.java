package io.flotilla.node.core.metadata;

import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.ChangeVoters;
import io.flotilla.proto.state.v1.DrainNodes;
import io.flotilla.proto.state.v1.MarkNode;
import io.flotilla.proto.state.v1.MetadataCounters;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.RaftGroupLeader;
import io.flotilla.proto.state.v1.RaiseFeatureLevel;
import io.flotilla.proto.state.v1.RegisterNode;
import io.flotilla.proto.state.v1.RemoveNode;
import io.flotilla.proto.state.v1.ReportLeaders;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies commands that register, drain and remove nodes, and the nodes' leadership reports.
 * Confined to the apply thread.
 */
record NodeCommands(MetadataState state) {

  void register(RegisterNode command, WriteBatch batch, MetadataOutcome.Builder outcome) {
    if (command.getNodeId() < 0 || command.getIncarnation().isEmpty()) {
      throw FlotillaException.invalid(
          "a node registers with an id of at least 1 and an incarnation, not "
              + command.getNodeId()
              + "."
              + command.getIncarnation());
    }
    int nodeId = command.getNodeId() == 0 ? idFor(command) : command.getNodeId();
    NodeInfo before = state.nodes().get(nodeId);
    RegisterNode row =
        marked(command.toBuilder(), before == null ? null : before.markedDegraded())
            .setNodeId(nodeId)
            .clearJoinsAbove()
            .clearFeatureLevelMin()
            .setDraining(before != null && before.draining())
            .setObserver(before == null ? joinsAsObserver(command) : before.observer())
            .build();
    NodeInfo now = MetadataReader.node(row);
    check(command, now, before);
    checkLevel(command, now);
    outcome.setNodeId(nodeId);
    if (now.equals(before)) {
      return;
    }
    if (before != null && !before.peerId().equals(now.peerId())) {
      replace(before.peerId(), now.peerId(), batch);
    }
    if (state.nodes().isEmpty() && state.counters().getFeatureLevel() == 0) { // A new cluster.
      setLevel(now.featureLevel(), batch);
    }
    state.putNode(row, batch);
    if (before == null
        && command.getJoinsAbove() > 0
        && state.featureLevel() >= FeatureLevel.SAFE_DEFAULTS) {
      state.putSettings(ClusterSettingRules.joined(state.counters().getSettings(), nodeId), batch);
    }
    new TopicCommands(state).followNodes(batch);
    if (nodeId > state.counters().getLastNodeId()) {
      state.setCounters(state.counters().toBuilder().setLastNodeId(nodeId).build(), batch);
    }
    state.raiseRevision(batch);
  }

  /** A clock that went back must not hide a start: others repeat what the node has forgotten. */
  void noteStart(long clockMs, WriteBatch batch) {
    long lastMs = state.counters().getNodeStartUnixMs();
    boolean rises = state.featureLevel() >= FeatureLevel.SAFE_DEFAULTS;
    long timeMs = rises ? Math.max(clockMs, lastMs + 1) : clockMs;
    if (timeMs > lastMs) {
      state.setCounters(state.counters().toBuilder().setNodeStartUnixMs(timeMs).build(), batch);
      state.raiseRevision(batch);
    }
  }

  /** Never true for a founder: it is in the metadata's Raft group however late it registers. */
  private boolean joinsAsObserver(RegisterNode command) {
    return command.getJoinsAbove() > 0
        && allowsObservers()
        && voters().count() >= MetadataLimits.VOTERS_MAX;
  }

  private boolean allowsObservers() {
    return state.counters().getFeatureLevel() >= MetadataLimits.OBSERVERS_LEVEL;
  }

  private int nodesMax() {
    return allowsObservers()
        ? MetadataLimits.NODES_MAX
        : MetadataLimits.NODES_WITHOUT_OBSERVERS_MAX;
  }

  private Stream<NodeInfo> voters() {
    return state.nodes().values().stream().filter(node -> !node.observer());
  }

  void changeVoters(ChangeVoters command, WriteBatch batch) {
    NodeInfo promoted = state.nodes().get(command.getPromoted());
    NodeInfo demoted = state.nodes().get(command.getDemoted());
    boolean fits =
        (promoted == null ? command.getPromoted() == 0 : promoted.observer())
            && (demoted == null ? command.getDemoted() == 0 : !demoted.observer())
            && (promoted != null || voters().count() > MetadataLimits.VOTERS_MAX);
    if (!fits) {
      throw FlotillaException.invalid(
          "node %d cannot replace node %d as a voter: the voters are %s"
              .formatted(
                  command.getPromoted(),
                  command.getDemoted(),
                  voters().map(NodeInfo::nodeId).toList()));
    }
    Stream.of(promoted, demoted)
        .filter(Objects::nonNull)
        .forEach(node -> state.putNode(row(node).setObserver(!node.observer()).build(), batch));
    state.raiseRevision(batch);
  }

  /** Picks a node id; a retry gets the same one. Founders may register after other nodes join. */
  private int idFor(RegisterNode command) {
    int highest = Math.max(state.counters().getLastNodeId(), command.getJoinsAbove());
    return state.nodes().values().stream()
        .filter(node -> node.incarnation().equals(command.getIncarnation()))
        .findFirst()
        .map(NodeInfo::nodeId)
        .orElseGet(
            () -> 1 + Math.max(highest, state.nodes().keySet().stream().reduce(0, Math::max)));
  }

  /**
   * Rejects a removed node that restarts: it must join as a new node. Also checks the node limit.
   */
  private void check(RegisterNode command, NodeInfo now, @Nullable NodeInfo before) {
    boolean gone =
        state.counters().getRemovedPeersList().stream()
            .anyMatch(peer -> RaftGroupInfo.nodeId(peer) == now.nodeId());
    if (state.counters().getRemovedPeersList().contains(now.peerId())
        || (gone && before == null && command.getJoinsAbove() == 0)) {
      throw FlotillaException.invalid(
          "node "
              + now.nodeId()
              + " was removed from the cluster; with an empty folder it may join as a new one");
    }
    if (before == null && state.nodes().size() >= nodesMax()) {
      throw FlotillaException.invalid(
          "the cluster has " + state.nodes().size() + " nodes, which is the maximum");
    }
  }

  private void checkLevel(RegisterNode command, NodeInfo node) {
    int level = state.counters().getFeatureLevel();
    if (level != 0 && node.featureLevel() < level) {
      throw FlotillaException.invalid(
          "the cluster works at feature level "
              + level
              + ", and "
              + node.version()
              + " supports "
              + node.featureLevel()
              + " at most: start this node with a newer version");
    }
    if (level != 0 && command.getFeatureLevelMin() > level) {
      throw FlotillaException.invalid(
          "the cluster works at feature level "
              + level
              + ", and "
              + node.version()
              + " needs "
              + command.getFeatureLevelMin()
              + ": first upgrade all nodes to an intermediate version, and run flotilla cluster"
              + " upgrade");
    }
  }

  private void setLevel(int level, WriteBatch batch) {
    state.setCounters(state.counters().toBuilder().setFeatureLevel(level).build(), batch);
  }

  void raiseLevel(RaiseFeatureLevel command, WriteBatch batch) {
    int level = command.getFeatureLevel();
    state.nodes().values().forEach(node -> node.requireLevel(level));
    FeatureLevel.requireKnown(level);
    if (level > state.counters().getFeatureLevel()) {
      if (state.featureLevel() < FeatureLevel.SAFE_DEFAULTS
          && level >= FeatureLevel.SAFE_DEFAULTS) {
        new TopicCommands(state).markFollowers(batch);
      }
      setLevel(level, batch);
      state.raiseRevision(batch);
    }
  }

  void drain(DrainNodes command, WriteBatch batch) {
    if (!state.nodes().keySet().containsAll(command.getNodeIdsList())) {
      throw FlotillaException.invalid(
          "node_ids is " + command.getNodeIdsList() + "; the nodes are " + state.nodes().keySet());
    }
    if (!command.getCancelled()) {
      ReplicaCountCheck.requireWithout(
          command.getNodeIdsList(), state.nodes().values(), state.topics().values());
    }
    boolean changed = false;
    for (int nodeId : command.getNodeIdsList()) {
      NodeInfo node = Objects.requireNonNull(state.nodes().get(nodeId));
      if (node.draining() == command.getCancelled()) {
        state.putNode(row(node).setDraining(!command.getCancelled()).build(), batch);
        changed = true;
      }
    }
    if (changed) {
      new TopicCommands(state).followNodes(batch);
      state.raiseRevision(batch);
    }
  }

  void mark(MarkNode command, WriteBatch batch) {
    NodeInfo node = state.nodes().get(command.getNodeId());
    if (node == null) {
      throw FlotillaException.invalid(
          "node_id is " + command.getNodeId() + "; the nodes are " + state.nodes().keySet());
    }
    Boolean degraded = command.hasDegraded() ? command.getDegraded() : null;
    if (!Objects.equals(degraded, node.markedDegraded())) {
      state.putNode(marked(row(node), degraded).build(), batch);
      state.raiseRevision(batch);
    }
  }

  private static RegisterNode.Builder marked(RegisterNode.Builder row, @Nullable Boolean degraded) {
    return degraded == null ? row.clearDegraded() : row.setDegraded(degraded);
  }

  void remove(RemoveNode command, WriteBatch batch) {
    int nodeId = command.getNodeId();
    MetadataCounters counters = state.counters();
    NodeInfo node = state.nodes().get(nodeId);
    if (node == null) {
      if (counters.getRemovedPeersList().stream()
          .anyMatch(peer -> RaftGroupInfo.nodeId(peer) == nodeId)) {
        return; // Already applied.
      }
      throw FlotillaException.invalid(
          "node_id is " + nodeId + "; the nodes are " + state.nodes().keySet());
    }
    long held =
        state.groups().values().stream().filter(group -> group.isPlacedOn(node.peerId())).count();
    if (held > 0 || !node.draining()) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_NODE_NOT_EMPTY,
          held > 0
              ? "node " + nodeId + " has replicas of " + held + " Raft groups"
              : "node " + nodeId + " is not drained, so it may get replicas");
    }
    if (!node.observer() && voters().count() == 1) {
      throw FlotillaException.notLeader( // Retriable: an observer is about to become a voter.
          "node " + nodeId + " is still the only voter of the metadata", null);
    }
    state.removeNode(nodeId, batch);
    state.setCounters(counters.toBuilder().addRemovedPeers(node.peerId()).build(), batch);
    state.putSettings(counters.getSettings().toBuilder().removeConfigured(nodeId).build(), batch);
    state.raiseRevision(batch);
  }

  private static RegisterNode.Builder row(NodeInfo node) {
    return marked(RegisterNode.newBuilder(), node.markedDegraded())
        .setNodeId(node.nodeId())
        .setIncarnation(node.incarnation())
        .setHost(node.host())
        .setGrpcPort(node.grpcPort())
        .setRaftPort(node.raftPort())
        .setRack(node.rack())
        .setVersion(node.version())
        .setDraining(node.draining())
        .setObserver(node.observer())
        .addAllKafkaEndpoints(node.kafka())
        .setFeatureLevel(node.featureLevel());
  }

  /** Replaces a node's old peer id with its new one in all groups, after its disk was replaced. */
  private void replace(String before, String now, WriteBatch batch) {
    for (RaftGroupInfo group : List.copyOf(state.groups().values())) {
      if (group.peers().contains(before)) {
        state.putPeers(group, renamed(group.peers(), before, now), batch);
      }
      if (group.target().contains(before)) {
        RaftGroupInfo changed = state.group(group.group());
        state.putTarget(changed, renamed(group.target(), before, now), batch);
      }
      if (mayLoseMajority(group, before) || group.leaderNode() == RaftGroupInfo.nodeId(before)) {
        state.forgetLeader(group.group(), Math.max(1, group.leaderTerm()), batch);
      }
    }
  }

  /** Only founders count: another member may be a new disk that has no copy yet. */
  private static boolean mayLoseMajority(RaftGroupInfo group, String lost) {
    long left =
        group.peers().stream()
            .filter(peer -> !peer.equals(lost) && group.founders().contains(peer))
            .count();
    return group.peers().contains(lost) && 2 * left <= group.peers().size();
  }

  private static List<String> renamed(List<String> peers, String before, String now) {
    return peers.stream().map(peer -> peer.equals(before) ? now : peer).toList();
  }

  void reportLeaders(ReportLeaders command, WriteBatch batch) {
    boolean changed = false;
    for (RaftGroupLeader leader : command.getLeadersList()) {
      RaftGroupInfo group = state.groups().get(leader.getRaftGroup());
      if (group != null && isNewer(group, leader) && !group.hasLeft(leader.getNodeId())) {
        state.putLeader(group, leader, batch);
        changed = true;
      }
    }
    if (changed) {
      state.raiseRevision(batch);
    }
  }

  private static boolean isNewer(RaftGroupInfo group, RaftGroupLeader leader) {
    return leader.getRecoveries() == group.recoveries()
        && (leader.getTerm() > group.leaderTerm()
            || (leader.getTerm() == group.leaderTerm()
                && leader.getNodeId() != group.leaderNode()));
  }
}
