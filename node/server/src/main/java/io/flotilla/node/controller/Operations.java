package io.flotilla.node.controller;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.DrainNodes;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MoveRaftGroups;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The current replica moves, grouped by cause: a drained node, an unresponsive node, a change of a
 * topic's number of replicas, or balancing for all other moves. A node whose replicas catch up is
 * an operation, too. Derived from the metadata and a {@link MovePlan}, and never stored. Pure; not
 * thread-safe.
 */
public final class Operations {

  static final String BALANCE = "balance";
  static final String CATCH_UP = "catch-up-";

  private static final int LISTED_MAX = 1_000;
  private static final int NAMED_MAX = 20;
  private static final String BUSY = "its nodes are busy with other moves";

  /**
   * The moves that have the same cause.
   *
   * @param groups the Raft groups that still have to move; 0 when the operation is done
   * @param bytes what is still to be copied, for one replica of each group
   * @param waiting none of the moves can proceed now
   * @param obstacle why the operation or one of its groups waits; empty if none waits
   */
  public record Operation(
      String id, String goal, int groups, long bytes, boolean waiting, String obstacle) {}

  private final MetadataImage image;
  private final MovePlan plan;
  private final Map<Long, RaftGroupTraffic.Use> uses;
  private final Map<Long, String> obstacles;
  private final List<Operation> all = new ArrayList<>();

  /** For each operation id, a function that builds the cancel command, or throws. */
  private final Map<String, Supplier<MetadataCommand>> cancels = new HashMap<>();

  Operations(MetadataImage image, MovePlan plan, Map<Long, RaftGroupTraffic.Use> uses) {
    this.image = image;
    this.plan = plan;
    this.uses = uses;
    this.obstacles = new HashMap<>(plan.obstacles());
    for (RaftGroupInfo group : image.groups().values()) {
      for (int node : group.wantedNodes()) {
        String why = use(group).backlog(node).obstacle();
        if (!why.isEmpty() && plan.state(node).responds()) {
          obstacles.putIfAbsent(group.group(), "node " + node + " cannot copy it: " + why);
        }
      }
    }
    for (NodeInfo node : image.nodes().values()) {
      if (node.draining()) {
        addDrain(node);
      } else if (!plan.state(node.nodeId()).responds()) {
        addReplacement(node.nodeId());
      } else {
        addCatchUp(node.nodeId());
      }
    }
    addBalance();
    Map<TopicInfo, List<RaftGroupInfo>> resized =
        new TreeMap<>(Comparator.comparing(TopicInfo::name));
    for (RaftGroupInfo group : image.groups().values()) {
      resized(group).forEach(t -> resized.computeIfAbsent(t, none -> new ArrayList<>()).add(group));
    }
    resized.forEach(this::addReplicas);
  }

  /** Node operations first, then balancing, then topic operations. */
  public List<Operation> list() {
    return all.stream().limit(LISTED_MAX).toList();
  }

  /**
   * The command that cancels a drain or balancing. Groups that were being balanced keep their
   * current members. Balancing can be cancelled even while nothing moves, since it may be about to
   * begin.
   *
   * @throws FlotillaException for other ids, with a message that says what to do instead
   */
  MetadataCommand cancel(String id) {
    Supplier<MetadataCommand> cancel = cancels.get(id);
    if (cancel == null) {
      // The caller may not be permitted to see the names of topics.
      List<String> ids =
          all.stream()
              .map(one -> one.id.replaceFirst("^replicas-.*", "replicas-TOPIC"))
              .limit(NAMED_MAX)
              .distinct()
              .toList();
      throw FlotillaException.invalid(
          "there is no such operation; there are "
              + (ids.isEmpty() ? "none" : String.join(", ", ids))
              + (all.size() > NAMED_MAX ? ", ..." : ""));
    }
    return cancel.get();
  }

  private void addDrain(NodeInfo node) {
    String id = "drain-" + node.nodeId();
    List<RaftGroupInfo> held = groups(group -> group.isPlacedOn(node.peerId()));
    add(id, "move all replicas away from node " + node.nodeId(), held, BUSY);
    DrainNodes.Builder end = DrainNodes.newBuilder().addNodeIds(node.nodeId()).setCancelled(true);
    cancels.put(id, () -> MetadataCommand.newBuilder().setDrainNodes(end).build());
  }

  /**
   * Listed even before the node counts as lost. Otherwise a change of the metadata leader would
   * make the operation disappear.
   */
  private void addReplacement(int node) {
    String id = "replace-" + node;
    List<RaftGroupInfo> held = groups(group -> group.nodeIds().contains(node));
    if (!held.isEmpty()) {
      String early =
          "node %d may come back (partitions.replace-after); if not: flotilla node replace %d"
              .formatted(node, node);
      boolean lost = plan.mustLeave(held.get(0), node);
      add(id, "rebuild the replicas of node " + node + " elsewhere", held, lost ? BUSY : early);
      refuse(id, "it ends when node " + node + " answers: start that node");
    }
  }

  private void addCatchUp(int node) {
    String id = CATCH_UP + node;
    List<RaftGroupInfo> left =
        groups(group -> group.nodeIds().contains(node) && use(group).backlog(node).behind());
    if (!left.isEmpty()) {
      long bytes = left.stream().mapToLong(group -> use(group).backlog(node).bytes()).sum();
      List<String> obstacles =
          left.stream()
              .filter(group -> !use(group).backlog(node).obstacle().isEmpty())
              .map(group -> image.nameOfGroup(group) + ": " + use(group).backlog(node).obstacle())
              .toList();
      String goal = "bring node " + node + " up to date";
      all.add(
          new Operation(
              id,
              goal,
              left.size(),
              bytes,
              obstacles.size() == left.size(),
              obstacles.isEmpty() ? "" : obstacles.get(0)));
      refuse(id, "it ends when node " + node + " has caught up");
    }
  }

  private RaftGroupTraffic.Use use(RaftGroupInfo group) {
    return uses.getOrDefault(group.group(), RaftGroupTraffic.Use.NONE);
  }

  /** What the new replica of a group lacks; everything, if the move has not begun. */
  private long bytesLeft(RaftGroupInfo group) {
    return group.wantedNodes().stream()
        .filter(node -> !group.nodeIds().contains(node))
        .mapToLong(node -> use(group).backlog(node).bytes())
        .max()
        .orElse(group.moves() ? 0 : use(group).stored());
  }

  /** Why each group's move or rebuild is blocked. */
  Map<Long, String> obstacles() {
    return obstacles;
  }

  private void addReplicas(TopicInfo topic, List<RaftGroupInfo> groups) {
    String id = "replicas-" + topic.name();
    String goal = "set the replicas of " + topic.name() + " to " + topic.replicationFactor();
    add(id, goal, groups, BUSY);
    refuse(
        id, "set the number back instead: flotilla topic alter " + topic.name() + " --replicas N");
  }

  private void addBalance() {
    List<RaftGroupInfo> balanced = groups(this::isBalanced);
    if (!balanced.isEmpty()) {
      add(BALANCE, "balance load, disks and racks", balanced, BUSY);
    }
    MoveRaftGroups.Builder stay = MoveRaftGroups.newBuilder();
    balanced.stream()
        .filter(RaftGroupInfo::moves)
        .forEach(g -> stay.addRaftGroupsBuilder().setRaftGroup(g.group()).addAllTarget(g.peers()));
    cancels.put(BALANCE, () -> MetadataCommand.newBuilder().setMoveRaftGroups(stay).build());
  }

  /** Whether the group moves, or should move, only for balancing. False if that was cancelled. */
  private boolean isBalanced(RaftGroupInfo group) {
    return (plan.changes(group) || plan.obstacles().containsKey(group.group()))
        && !Set.copyOf(group.target()).equals(Set.copyOf(group.peers()))
        && kept(group) == group.peers().size()
        && resized(group).isEmpty();
  }

  /** Counts the members that are not drained, not lost, and not leaving while unresponsive. */
  private long kept(RaftGroupInfo group) {
    return group.nodeIds().stream()
        .filter(node -> !plan.mustLeave(group, node))
        .filter(node -> plan.state(node).responds() || group.wantedNodes().contains(node))
        .count();
  }

  /** The topics that need more replicas than the group has. All its topics, if it has too many. */
  private List<TopicInfo> resized(RaftGroupInfo group) {
    boolean shrinks = kept(group) > plan.replicas(group);
    return group.partitions().stream()
        .map(partition -> partition.topicId())
        .distinct()
        .map(image::topic)
        .filter(Objects::nonNull)
        .filter(topic -> shrinks || topic.replicationFactor() > group.peers().size())
        .toList();
  }

  private List<RaftGroupInfo> groups(Predicate<RaftGroupInfo> wanted) {
    return image.groups().values().stream().filter(wanted).toList();
  }

  /**
   * @param idle the reason to report if nothing moves and the plan names no obstacle
   */
  private void add(String id, String goal, List<RaftGroupInfo> left, String idle) {

    boolean waiting =
        !left.isEmpty()
            && left.stream().noneMatch(g -> plan.changes(g) && !obstacles.containsKey(g.group()));
    String obstacle =
        left.stream()
            .filter(group -> obstacles.containsKey(group.group()))
            .findFirst()
            .map(group -> image.nameOfGroup(group) + ": " + obstacles.get(group.group()))
            .orElse(waiting ? idle : "");
    long bytes = left.stream().mapToLong(this::bytesLeft).sum();
    all.add(new Operation(id, goal, left.size(), bytes, waiting, obstacle));
  }

  private void refuse(String id, String instead) {
    cancels.put(
        id,
        () -> {
          throw FlotillaException.invalid(instead);
        });
  }
}
