package io.flotilla.node.controller;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks the disk utilization of each node. A node's capacity is the size of its replicas plus the
 * space that it can still use. So a large disk that other programs have mostly filled counts as a
 * small, empty one. Not thread-safe.
 */
final class DiskUsage {

  /** In percent. No move fills a node beyond this. */
  static final int FILLED_MAX = 85;

  /** In percent. Replicas are moved off a node that is fuller than this. */
  static final int RELIEVED_ABOVE = 80;

  /**
   * In percent. The limit for moves that balance load or free a disk. It is clearly lower, so that
   * a moved replica does not soon have to move again.
   */
  static final int BALANCED_MAX = 75;

  private static final class Bytes {
    double capacity;
    long held;
    long coming;
    long going;
  }

  private final Map<Long, RaftGroupTraffic.Use> uses;
  private final Map<Integer, Bytes> nodes = new HashMap<>();

  DiskUsage(
      MetadataImage image, Map<Integer, NodeState> states, Map<Long, RaftGroupTraffic.Use> uses) {
    this.uses = uses;
    for (RaftGroupInfo group : image.groups().values()) {
      group.nodeIds().forEach(node -> of(node).held += size(group));
      if (group.moves()) {
        move(group, group.wantedNodes(), 1);
      }
    }
    states.forEach(
        (node, state) -> of(node).capacity = (double) state.spareBytes() + of(node).held);
  }

  private Bytes of(int node) {
    return nodes.computeIfAbsent(node, any -> new Bytes());
  }

  private long size(RaftGroupInfo group) {
    return uses.getOrDefault(group.group(), RaftGroupTraffic.Use.NONE).stored();
  }

  /** Records a planned move of a group to these nodes. The sign -1 undoes that. */
  void move(RaftGroupInfo group, List<Integer> target, int sign) {
    List<Integer> has = group.nodeIds();
    long size = sign * size(group);
    target.stream().filter(node -> !has.contains(node)).forEach(node -> of(node).coming += size);
    has.stream().filter(node -> !target.contains(node)).forEach(node -> of(node).going += size);
  }

  /**
   * Whether the group fits on the node. Both incoming and outgoing replicas count as used space.
   */
  boolean fits(RaftGroupInfo group, int node, int percent) {
    Bytes bytes = of(node);
    return bytes.held + bytes.coming + size(group) <= bytes.capacity * percent / 100
        || group.nodeIds().contains(node);
  }

  /**
   * The bytes that must still leave the node. 0 while a replica is arriving, since the copy makes
   * the capacity look smaller.
   */
  double excess(int node) {
    Bytes bytes = of(node);
    return bytes.coming > 0 ? 0 : bytes.held - bytes.going - bytes.capacity * RELIEVED_ABOVE / 100;
  }

  /**
   * The groups whose move would free the node's disk. Those closest in size to the excess are
   * first.
   */
  List<RaftGroupInfo> moveCandidates(int node, List<RaftGroupInfo> held) {
    double excess = excess(node);
    return held.stream()
        .filter(group -> excess > 0 && size(group) > 0)
        .sorted(Comparator.comparingDouble(group -> Math.abs(Math.log(size(group) / excess))))
        .toList();
  }
}
