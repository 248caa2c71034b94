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
 * Decides which nodes may get one more replica of a Raft group, and gives the reason for each node
 * that may not. Not thread-safe.
 *
 * @param states the states of all nodes
 * @param loads the loads of all nodes; may change while this object is in use
 */
record Destinations(
    MetadataImage image,
    Map<Integer, NodeState> states,
    PartitionConfig limits,
    Map<Integer, NodeLoad> loads,
    DiskUsage disks) {

  private static final NodeState UNKNOWN =
      new NodeState(false, false, Duration.ZERO, Duration.ZERO);

  NodeState state(int node) {
    return states.getOrDefault(node, UNKNOWN);
  }

  /**
   * The best destination; null if there is none. Prefers a node on a separate rack, then one that
   * already has the group, then the least loaded.
   *
   * @param others the nodes that have or will get the other replicas
   * @param leaves the node that loses its replica; 0 if none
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
    return rejection(load, group).isEmpty();
  }

  /** Why a node cannot get a replica; empty if it can. */
  private String rejection(NodeLoad load, RaftGroupInfo group) {
    NodeState state = state(load.id());
    int replicas = load.replicas + NodeLoad.partitions(image, group);
    if (state.drained()) {
      return "is drained";
    }
    if (!state.responds()) {
      return "does not answer";
    }
    if (state.full()) {
      return "has a full disk";
    }
    if (!disks.fits(group, load.id(), DiskUsage.FILLED_MAX)) {
      return "would use over " + DiskUsage.FILLED_MAX + " % of its disk capacity";
    }
    if (load.groups >= limits.groupsMax()) {
      return "has " + load.groups + " Raft groups, which is its limit";
    }
    return replicas <= limits.maxPerNode()
        ? ""
        : "would hold " + replicas + " replicas, but its limit is " + limits.maxPerNode();
  }

  /** Why no node can get another replica; see {@link #best}. */
  String reasons(RaftGroupInfo group, List<Integer> others, int leaves) {
    String rejections =
        loads.values().stream()
            .filter(load -> load.id() != leaves && !others.contains(load.id()))
            .map(load -> "node " + load.id() + " " + rejection(load, group))
            .collect(Collectors.joining(", "));
    return rejections.isEmpty() ? "all other nodes already have a replica" : rejections;
  }

  boolean sharesRack(int node, List<Integer> others) {
    NodeInfo info = image.node(node);
    return info != null
        && !info.rack().isEmpty()
        && others.stream()
            .map(image::node)
            .anyMatch(other -> other != null && other.rack().equals(info.rack()));
  }

  /** Whether the node has been responsive for long enough. New or empty nodes wait only briefly. */
  boolean isSettled(NodeLoad load) {
    return isSettled(load, load.groups == 0 || state(load.id()).isNew());
  }

  /** Like the other overload. If {@code hurry} is set, a few seconds are enough. */
  boolean isSettled(NodeLoad load, boolean hurry) {
    Duration answering = state(load.id()).answering();
    return !limits.balanceAfter().isZero()
        && (answering.compareTo(limits.balanceAfter()) >= 0
            || (hurry && answering.compareTo(MovePlan.NEW_AFTER) >= 0));
  }

  /** Whether balancing may move a replica to this node, now or later. */
  boolean mayMove(RaftGroupInfo group, int from, NodeLoad to) {
    List<Integer> others = group.nodeIds().stream().filter(node -> node != from).toList();
    return !group.nodeIds().contains(to.id())
        && takes(to, group)
        && disks.fits(group, to.id(), DiskUsage.BALANCED_MAX)
        && (!sharesRack(to.id(), others) || sharesRack(from, others));
  }

  /**
   * Whether both nodes have been responsive for long enough. A new destination shortens the wait.
   */
  boolean areSettled(NodeLoad from, NodeLoad to) {
    return isSettled(to) && (isSettled(from) || isSettled(from, state(to.id()).isNew()));
  }

  static String whyDiskStaysFull(int node) {
    return "node "
        + node
        + " uses over "
        + DiskUsage.RELIEVED_ABOVE
        + " % of its disk capacity, and no node that may take this replica would stay below "
        + DiskUsage.BALANCED_MAX
        + " %";
  }

  boolean isLost(NodeState state) {
    long silent = states.values().stream().filter(each -> !each.responds()).count();
    return !limits.replaceAfter().isZero()
        && state.silent().compareTo(limits.replaceAfter()) > 0
        && 3 * silent <= states.size();
  }
}
