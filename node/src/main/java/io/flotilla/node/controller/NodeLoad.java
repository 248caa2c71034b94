package io.flotilla.node.controller;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.Coordinators;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;

/** A node's load once all running moves have finished. Confined. */
final class NodeLoad {

  static final Comparator<NodeLoad> LIGHTEST =
      Comparator.<NodeLoad>comparingDouble(load -> load.shares.sum())
          .thenComparingInt(load -> load.leaders)
          .thenComparingInt(load -> load.id());

  final NodeInfo node;
  int groups;
  int partitionGroups;
  int replicas; // of partitions
  int leaders; // of partitions
  Shares shares = Shares.NONE; // of its groups

  NodeLoad(NodeInfo node) {
    this.node = node;
  }

  int id() {
    return node.nodeId();
  }

  /**
   * Those of some nodes, by node id.
   *
   * @param shares of groups
   */
  static Map<Integer, NodeLoad> of(
      MetadataImage image, Collection<NodeInfo> nodes, Function<RaftGroupInfo, Shares> shares) {
    Map<Integer, NodeLoad> loads = new TreeMap<>();
    nodes.forEach(node -> loads.put(node.nodeId(), new NodeLoad(node)));
    for (RaftGroupInfo group : image.groups().values()) {
      hold(group, group.wantedNodes(), 1, loads, shares.apply(group));
    }
    return loads;
  }

  /**
   * Nodes get a group, the first of them as the preferred leader, or lose it.
   *
   * @param sign 1 or -1
   */
  static void hold(
      RaftGroupInfo group,
      List<Integer> nodes,
      int sign,
      Map<Integer, NodeLoad> loads,
      Shares shares) {
    int partitions = partitions(group);
    nodes.stream()
        .map(loads::get)
        .filter(Objects::nonNull)
        .forEach(
            load -> {
              load.groups += sign;
              load.partitionGroups += Coordinators.isCoordinator(group.group()) ? 0 : sign;
              load.replicas += sign * partitions;
              load.leaders += load.id() == nodes.get(0) ? sign * partitions : 0;
              load.shares = load.shares.plus(shares, sign);
            });
  }

  /** In partitions. A coordinator of consumer groups counts as much as one. */
  static int partitions(RaftGroupInfo group) {
    return Coordinators.isCoordinator(group.group()) ? 1 : group.partitions().size();
  }
}
