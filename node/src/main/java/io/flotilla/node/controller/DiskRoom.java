package io.flotilla.node.controller;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The share of its disk space that each node uses. The room is what its replicas have stored and
 * what the disk still takes. So a large disk that others have mostly filled counts as a small,
 * empty one. Confined.
 */
final class DiskRoom {

  /** Percent. No move fills a node further. */
  static final int FILLED_MAX = 85;

  /** Percent. Replicas leave a node that is fuller. */
  static final int RELIEVED_ABOVE = 80;

  /** Percent, for balance and relief: clearly less, or what comes would soon leave again. */
  static final int BALANCED_MAX = 75;

  private static final class Bytes {
    double room;
    long held;
    long coming;
    long going;
  }

  private final Map<Long, RaftGroupTraffic.Use> uses;
  private final Map<Integer, Bytes> nodes = new HashMap<>();

  DiskRoom(
      MetadataImage image, Map<Integer, NodeState> states, Map<Long, RaftGroupTraffic.Use> uses) {
    this.uses = uses;
    for (RaftGroupInfo group : image.groups().values()) {
      group.nodeIds().forEach(node -> of(node).held += size(group));
      if (group.moves()) {
        move(group, group.wantedNodes(), 1);
      }
    }
    states.forEach((node, state) -> of(node).room = (double) state.spareBytes() + of(node).held);
  }

  private Bytes of(int node) {
    return nodes.computeIfAbsent(node, any -> new Bytes());
  }

  private long size(RaftGroupInfo group) {
    return uses.getOrDefault(group.group(), RaftGroupTraffic.Use.NONE).stored();
  }

  /** A group is to go to these nodes; with the sign -1 it no longer is. */
  void move(RaftGroupInfo group, List<Integer> target, int sign) {
    List<Integer> has = group.nodeIds();
    long size = sign * size(group);
    target.stream().filter(node -> !has.contains(node)).forEach(node -> of(node).coming += size);
    has.stream().filter(node -> !target.contains(node)).forEach(node -> of(node).going += size);
  }

  /** What is on its way to the node counts already, and what is to leave it still does. */
  boolean fits(RaftGroupInfo group, int node, int percent) {
    Bytes bytes = of(node);
    return bytes.held + bytes.coming + size(group) <= bytes.room * percent / 100
        || group.nodeIds().contains(node);
  }

  /** Bytes that have yet to leave. None while a copy arrives: it makes the room look smaller. */
  double excess(int node) {
    Bytes bytes = of(node);
    return bytes.coming > 0 ? 0 : bytes.held - bytes.going - bytes.room * RELIEVED_ABOVE / 100;
  }

  /** Which of its groups would relieve a node; first those whose size is nearest to the excess. */
  List<RaftGroupInfo> relieving(int node, List<RaftGroupInfo> held) {
    double excess = excess(node);
    return held.stream()
        .filter(group -> excess > 0 && size(group) > 0)
        .sorted(Comparator.comparingDouble(group -> Math.abs(Math.log(size(group) / excess))))
        .toList();
  }
}
