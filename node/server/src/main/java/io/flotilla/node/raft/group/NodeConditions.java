package io.flotilla.node.raft.group;

import com.google.common.collect.Maps;
import io.flotilla.node.model.IdentityCheck;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.proto.internal.v1.Condition;
import io.flotilla.proto.internal.v1.NodeHealth;
import io.flotilla.proto.state.v1.RaftGroupLeader;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** How fit this node and the others are to lead, by their reports. Thread-safe; never blocks. */
public final class NodeConditions {

  private static final NodeHealth SILENT =
      NodeHealth.newBuilder().setCondition(Condition.CONDITION_SILENT).build();

  private final int nodeId;
  private volatile NodeHealth own = NodeHealth.getDefaultInstance();
  private volatile Map<Integer, NodeHealth> others = Map.of();
  private volatile Map<Long, RaftGroupLeader> leaders = Map.of();
  private volatile long leadersNanos;
  private volatile long roundTripMs;

  public NodeConditions(String peerId) {
    nodeId = NodeIdentity.nodeIdOf(peerId);
  }

  /** Whether a node in this condition would slow the clients of its leaders. */
  public static boolean isSlow(NodeHealth health) {
    return health.getConditionValue() >= Condition.CONDITION_SLOW_LINK_VALUE;
  }

  /** Replaces all reports. The nodes that {@code reporting} lacks are silent. */
  public void update(NodeHealth self, Map<Integer, NodeHealth> reporting) {
    others = Map.copyOf(reporting);
    own = self;
  }

  /** The round trip to the nearest of a few nodes, of other racks if possible; 0 if unknown. */
  public long roundTripMs() {
    return roundTripMs;
  }

  public void roundTripMs(long measured) {
    roundTripMs = measured;
  }

  public NodeHealth own() {
    return own;
  }

  public NodeHealth of(int node) {
    return node == nodeId ? own : others.getOrDefault(node, SILENT);
  }

  public NodeHealth of(String peerId) {
    return of(NodeIdentity.nodeIdOf(peerId));
  }

  /** Whether a node's disk hangs, so that it counts for no majority although it answers. */
  public boolean hangs(int node) {
    return of(node).getCondition() == Condition.CONDITION_HUNG_DISK;
  }

  /** Whether some of a group's other members work, but too few to commit without this node. */
  public boolean lackMajority(List<String> peers) {
    long working =
        peers.stream()
            .filter(peer -> of(peer).getConditionValue() < Condition.CONDITION_HUNG_DISK_VALUE)
            .count();
    return working > 0 && 2 * working <= peers.size();
  }

  public boolean isDegraded() {
    return own.getCondition() != Condition.CONDITION_UNSPECIFIED;
  }

  /**
   * Whether this node should give up its leaderships. If over a third of the nodes are slow, the
   * cause is probably load, and fewer nodes could not carry it.
   */
  public boolean mustYield(int nodes) {
    long slow = 1 + others.values().stream().filter(NodeConditions::isSlow).count();
    return switch (own.getCondition()) {
      case CONDITION_UNSPECIFIED -> false;
      case CONDITION_MARKED, CONDITION_HUNG_DISK -> true;
      default -> own.getMarked() || 3 * slow <= nodes;
    };
  }

  /**
   * Takes the leaders that the metadata leader tells a node that is degraded, or lacks a leader.
   */
  public void learnLeaders(List<RaftGroupLeader> told) {
    if (!told.isEmpty()) {
      leaders = Maps.uniqueIndex(told, RaftGroupLeader::getRaftGroup);
      leadersNanos = System.nanoTime();
    }
  }

  /**
   * Another node that leads the group in this term or a later one, if this node was just told of
   * it. A replica cannot learn that itself while its disk hangs, since it must first save the term.
   */
  public @Nullable RaftGroupLeader toldLeader(long group, long term) {
    return isDegraded() ? otherLeader(group, term) : null;
  }

  @Nullable RaftGroupLeader otherLeader(long group, long term) {
    RaftGroupLeader told = leaders.get(group);
    return told != null
            && told.getNodeId() != nodeId
            && told.getTerm() >= term
            && System.nanoTime() - leadersNanos < IdentityCheck.EXPIRY.toNanos()
        ? told
        : null;
  }
}
