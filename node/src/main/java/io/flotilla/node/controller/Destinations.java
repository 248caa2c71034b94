package io.flotilla.node.controller;

import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Which nodes may get one more replica of a Raft group, and why the others may not. Confined.
 *
 * @param states of all nodes
 * @param loads of all nodes; may change meanwhile
 */
record Destinations(
    MetadataImage image,
    Map<Integer, NodeState> states,
    PartitionConfig limits,
    Map<Integer, NodeLoad> loads,
    DiskRoom disks) {

  private static final NodeState UNKNOWN =
      new NodeState(false, false, Duration.ZERO, Duration.ZERO);

  NodeState state(int node) {
    return states.getOrDefault(node, UNKNOWN);
  }

  /**
   * The best one: on a rack of its own, then one that has the group already, then the lightest.
   * Null: there is none.
   *
   * @param others that have, or get, the other replicas
   * @param leaves the node that is to lose one; 0 = none
   */
  @Nullable NodeLoad best(RaftGroupInfo group, List<Integer> others, int leaves) {
    return loads.values().stream()
        .filter(load -> load.id() != leaves && !others.contains(load.id()))
        .filter(load -> takes(load, group))
        .min(
            Comparator.<NodeLoad, Boolean>comparing(load -> sharesRack(load.id(), others))
                .thenComparing(load -> !group.nodeIds().contains(load.id()))
                .thenComparing(NodeLoad.LIGHTEST))
        .orElse(null);
  }

  boolean takes(NodeLoad load, RaftGroupInfo group) {
    return refusal(load, group).isEmpty();
  }

  /** Why a node cannot get a replica; empty: it can. */
  private String refusal(NodeLoad load, RaftGroupInfo group) {
    NodeState state = state(load.id());
    int replicas = load.replicas + NodeLoad.partitions(group);
    if (state.drained()) {
      return "is drained";
    }
    if (!state.answers()) {
      return "does not answer";
    }
    if (state.full()) {
      return "has a full disk";
    }
    if (!disks.fits(group, load.id(), DiskRoom.FILLED_MAX)) {
      return "would use over " + DiskRoom.FILLED_MAX + " % of its room on disk";
    }
    if (load.groups >= limits.groupsMax()) {
      return "has " + load.groups + " Raft groups, as many as it may";
    }
    return replicas <= limits.maxPerNode()
        ? ""
        : "would hold " + replicas + " replicas, and may hold " + limits.maxPerNode();
  }

  /** Why none of the nodes can get one more; see {@link #best}. */
  String refusals(RaftGroupInfo group, List<Integer> others, int leaves) {
    String refusals =
        loads.values().stream()
            .filter(load -> load.id() != leaves && !others.contains(load.id()))
            .map(load -> "node " + load.id() + " " + refusal(load, group))
            .collect(Collectors.joining(", "));
    return refusals.isEmpty() ? "all other nodes have one" : refusals;
  }

  boolean sharesRack(int node, List<Integer> others) {
    NodeInfo info = image.node(node);
    return info != null
        && !info.rack().isEmpty()
        && others.stream()
            .map(image::node)
            .anyMatch(other -> other != null && other.rack().equals(info.rack()));
  }

  /** It has answered for long enough; a node that is new or empty need not wait. */
  boolean isSettled(NodeLoad load) {
    return isSettled(load, load.groups == 0 || state(load.id()).isNew());
  }

  /** The same; in a hurry a few seconds are enough. */
  boolean isSettled(NodeLoad load, boolean hurry) {
    Duration answering = state(load.id()).answering();
    return !limits.balanceAfter().isZero()
        && (answering.compareTo(limits.balanceAfter()) >= 0
            || (hurry && answering.compareTo(MovePlan.NEW_AFTER) >= 0));
  }

  /** A replica that could stay may go there, sooner or later. */
  boolean mayMove(RaftGroupInfo group, int from, NodeLoad to) {
    List<Integer> others = group.nodeIds().stream().filter(node -> node != from).toList();
    return !group.nodeIds().contains(to.id())
        && takes(to, group)
        && disks.fits(group, to.id(), DiskRoom.BALANCED_MAX)
        && (!sharesRack(to.id(), others) || sharesRack(from, others));
  }

  /** Both have answered for long enough. A node that is new does not wait for the other. */
  boolean areSettled(NodeLoad from, NodeLoad to) {
    return isSettled(to) && (isSettled(from) || isSettled(from, state(to.id()).isNew()));
  }

  static String unrelieved(int node) {
    return "node "
        + node
        + " uses over "
        + DiskRoom.RELIEVED_ABOVE
        + " % of its room on disk, and no node that may take this replica would stay below "
        + DiskRoom.BALANCED_MAX
        + " %";
  }

  boolean isLost(NodeState state) {
    long silent = states.values().stream().filter(each -> !each.answers()).count();
    return !limits.replaceAfter().isZero()
        && state.silent().compareTo(limits.replaceAfter()) > 0
        && 3 * silent <= states.size();
  }
}
