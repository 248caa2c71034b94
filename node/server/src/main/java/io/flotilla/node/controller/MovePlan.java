package io.flotilla.node.controller;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Sets;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.proto.state.v1.RaftGroupMove;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Plans which Raft groups move replicas to other nodes now, and reports why a needed move is
 * blocked.
 *
 * <ol>
 *   <li>Replicas leave nodes that are drained, and nodes that have been silent for too long.
 *   <li>Groups get as many replicas as their topics specify; the hidden topic gets three, as far as
 *       there are nodes.
 *   <li>No two replicas of a group stay on one rack while another rack is free.
 *   <li>Replicas leave nodes that are short of disk space ({@link DiskUsage}).
 *   <li>Load ({@link Shares}) is balanced. A replica moves only between nodes whose loads differ by
 *       at least 20 % of the average, and only if that reduces the difference. So balancing
 *       terminates, and small changes move nothing.
 * </ol>
 *
 * <p>Each node takes part in a few moves at a time. Plans use only current state. Not thread-safe.
 */
final class MovePlan {

  static final int MOVES_A_NODE_MAX = 4;
  static final int COORDINATOR_REPLICAS = 3;

  /** A destination node that does not respond for this long is abandoned. */
  private static final Duration DESTINATION_SILENT_MAX = Duration.ofSeconds(30);

  /** It gets a second more for so many bytes that it has copied, so a restart wastes no copy. */
  private static final long COPIED_BYTES_A_SECOND = 32 << 20;

  /** Nodes that differ by less than this share of the mean are balanced. */
  private static final double GAP_MIN = 0.2;

  /** Avoids a move that makes the destination nearly as full as the source was. */
  private static final double MOVED_MIN = 1.1;

  /** Among equally good moves, prefers one that also spreads the preferred leaders. */
  private static final double LEADER_BONUS = 1.001;

  /** A new node gets its first replicas after this delay. */
  static final Duration NEW_AFTER = Duration.ofSeconds(3);

  private final MetadataImage image;
  private final Map<Integer, NodeState> states;
  private final Map<Long, RaftGroupTraffic.Use> uses;
  private final RaftGroupShares shares;
  private final Map<Integer, NodeLoad> loads;
  private final DiskUsage disks;
  private final Destinations destinations;
  private final Map<Integer, Integer> moving = new HashMap<>(); // by node
  private final Map<Long, String> obstacles = new TreeMap<>();
  private final Map<Long, RaftGroupMove> moves = new TreeMap<>();
  private final List<Long> surplus = new ArrayList<>();

  /**
   * @param states of all nodes
   * @param uses group sizes and rates
   */
  MovePlan(
      MetadataImage image,
      Map<Integer, NodeState> states,
      PartitionConfig limits,
      Map<Long, RaftGroupTraffic.Use> uses) {
    this.image = image;
    this.states = states;
    this.uses = uses;
    this.shares = new RaftGroupShares(image, uses);
    this.loads = NodeLoad.of(image, image.nodes().values(), shares::of);
    this.disks = new DiskUsage(image, states, uses);
    this.destinations = new Destinations(image, states, limits, loads, disks);
    Collection<RaftGroupInfo> groups = image.groups().values();
    groups.stream()
        .filter(group -> group.moves() && awaited(group, group.wantedNodes()) == 0)
        .forEach(group -> take(group.nodeIds(), group.wantedNodes()));
    // Largest first: after many small groups, no node may have room for a large one.
    groups.stream()
        .sorted(Comparator.comparingLong(group -> -use(group).stored()))
        .forEach(this::repair);
    groups.stream().filter(this::isSteady).forEach(this::spread);
    if (!limits.balanceAfter().isZero()) {
      balance();
    }
  }

  /** The moves to propose. */
  Collection<RaftGroupMove> moves() {
    return moves.values();
  }

  /** Empty groups that cannot move, and should be closed. */
  List<Long> surplus() {
    return surplus;
  }

  /** Why each group's required move is blocked. */
  Map<Long, String> obstacles() {
    return obstacles;
  }

  /** Whether the group moves, or will move or close. */
  boolean changes(RaftGroupInfo group) {
    return group.moves() || moves.containsKey(group.group()) || surplus.contains(group.group());
  }

  NodeState state(int node) {
    return destinations.state(node);
  }

  private void repair(RaftGroupInfo group) {
    List<Integer> down = group.nodeIds().stream().filter(node -> !state(node).responds()).toList();
    boolean doubtful = group.lostLeader() || down.stream().anyMatch(node -> state(node).drained());
    if (doubtful && group.partitions().isEmpty()) {
      surplus.add(group.group()); // It may never have a majority for a move.
      return;
    }
    List<Integer> placed = group.wantedNodes();
    List<Integer> next = new ArrayList<>(placed);
    Map<Integer, String> stuck = new HashMap<>();
    for (int node : placed) {
      if (mustLeave(group, node)) {
        List<Integer> others = next.stream().filter(other -> other != node).toList();
        NodeLoad to = destinations.best(group, others, node);
        if (to != null) {
          next.set(next.indexOf(node), to.id());
        } else if (state(node).drained() && !others.isEmpty() && image.isHidden(group)) {
          next.remove(Integer.valueOf(node));
        } else if (state(node).drained() && group.partitions().isEmpty()) {
          surplus.add(group.group());
          return;
        } else {
          stuck.put(node, destinations.reasons(group, others, node));
        }
      }
    }
    fit(group, next);
    stuck.keySet().retainAll(next);
    stuck.forEach(
        (node, why) ->
            obstacles.put(
                group.group(), "its replica on node " + node + " cannot move to any node: " + why));
    boolean changes = !next.equals(placed);
    if (changes && mayHaveOneMember(group)) {
      move(group, next); // Its leader then reports the members.
      return;
    }
    if ((changes || group.changesMembers()) && 2 * down.size() >= group.nodeIds().size()) {
      obstacles.put(
          group.group(), "too few of its replicas answer; it needs one of the nodes " + down);
      return;
    }
    int awaited = changes || group.changesMembers() ? awaited(group, next) : 0;
    if (awaited != 0) {
      obstacles.put(
          group.group(), "node " + awaited + ", which keeps its replica, does not answer");
    } else if (changes) {
      move(group, next);
    }
  }

  /** After a forced recovery, the metadata still lists the members that were given up. */
  private boolean mayHaveOneMember(RaftGroupInfo group) {
    return group.recoveries() > 0 && group.membersIndex() == 0 && !group.moves();
  }

  /** An unresponsive member that stays, and so blocks the move; 0 if there is none. */
  private int awaited(RaftGroupInfo group, List<Integer> next) {
    return next.stream()
        .filter(node -> group.nodeIds().contains(node) && !state(node).responds())
        .findFirst()
        .orElse(0);
  }

  /**
   * Resizes the group to its topics' highest replication factor. Drops lost or unfinished replicas
   * first. Keeps the preferred leader if all are healthy.
   */
  private void fit(RaftGroupInfo group, List<Integer> next) {
    int wanted = replicas(group);
    while (wanted > 0 && next.size() > wanted) {
      int first = next.get(0);
      int spare =
          next.stream()
              .max(
                  Comparator.<Integer, Boolean>comparing(node -> mustLeave(group, node))
                      .thenComparing(node -> !state(node).responds())
                      .thenComparing(node -> !group.nodeIds().contains(node))
                      .thenComparing(node -> sharesRack(node, next))
                      .thenComparing(node -> node != first)
                      .thenComparing(node -> requireNonNull(loads.get(node)), NodeLoad.LIGHTEST))
              .orElseThrow();
      next.removeIf(node -> node == spare);
    }
    NodeLoad more = next.size() < wanted ? destinations.best(group, next, 0) : null;
    while (more != null && (!image.isHidden(group) || destinations.isSettled(more))) {
      next.add(more.id());
      more = next.size() < wanted ? destinations.best(group, next, 0) : null;
    }
    if (next.size() < wanted && !image.isHidden(group)) {
      obstacles.put(group.group(), "it lacks a replica: " + destinations.reasons(group, next, 0));
    }
  }

  /** 0 = keep the count. */
  int replicas(RaftGroupInfo group) {
    return image.isHidden(group)
        ? Math.max(COORDINATOR_REPLICAS, group.wanted().size())
        : group.partitions().stream()
            .map(partition -> image.topic(partition.topicId()))
            .filter(Objects::nonNull)
            .mapToInt(TopicInfo::replicationFactor)
            .max()
            .orElse(0);
  }

  private boolean sharesRack(int node, List<Integer> all) {
    return destinations.sharesRack(node, all.stream().filter(other -> other != node).toList());
  }

  boolean mustLeave(RaftGroupInfo group, int node) {
    NodeState state = state(node);
    boolean arrived = group.nodeIds().contains(node);
    return state.drained() || destinations.isLost(state) || (!arrived && cannotArrive(group, node));
  }

  private RaftGroupTraffic.Use use(RaftGroupInfo group) {
    return uses.getOrDefault(group.group(), RaftGroupTraffic.Use.NONE);
  }

  private boolean cannotArrive(RaftGroupInfo group, int node) {
    NodeState state = state(node);
    RaftGroupTraffic.Use use = use(group);
    RaftGroupTraffic.Backlog left = use.backlog(node);
    long copied = Math.max(0, use.stored() - left.bytes());
    Duration patience = DESTINATION_SILENT_MAX.plusSeconds(copied / COPIED_BYTES_A_SECOND);
    return state.full()
        || state.silent().compareTo(patience) > 0
        || (!left.obstacle().isEmpty() && left.bytes() > state.spareBytes());
  }

  /** Whether it is neither moving nor blocked. */
  private boolean isSteady(RaftGroupInfo group) {
    return !group.moves()
        && !moves.containsKey(group.group())
        && !obstacles.containsKey(group.group())
        && group.nodeIds().stream().allMatch(node -> state(node).responds());
  }

  private void spread(RaftGroupInfo group) {
    List<Integer> next = new ArrayList<>(group.nodeIds());
    for (int i = next.size() - 1; i > 0; i--) {
      int node = next.get(i);
      if (sharesRack(node, next)) {
        List<Integer> others = next.stream().filter(other -> other != node).toList();
        NodeLoad to = destinations.best(group, others, node);
        if (to != null && destinations.isSettled(to) && !destinations.sharesRack(to.id(), others)) {
          next.set(i, to.id());
          move(group, next);
          return;
        }
      }
    }
  }

  private void balance() {
    Map<Integer, List<RaftGroupInfo>> held = new HashMap<>();
    image.groups().values().stream()
        .filter(this::isSteady)
        .forEach(
            group ->
                group
                    .nodeIds()
                    .forEach(
                        node -> held.computeIfAbsent(node, n -> new ArrayList<>()).add(group)));
    loads.values().forEach(load -> freeDisk(load, held.getOrDefault(load.id(), List.of())));
    boolean joins = states.values().stream().anyMatch(NodeState::isNew);
    boolean moved = true;
    while (moved) {
      List<NodeLoad> settled =
          loads.values().stream()
              .filter(load -> destinations.isSettled(load, joins))
              .sorted(NodeLoad.LIGHTEST)
              .toList();
      Shares mean = Shares.NONE;
      for (NodeLoad load : settled) {
        mean = mean.plus(load.shares, 1.0 / settled.size());
      }
      moved = false;
      for (int i = 0; i < settled.size() && !moved; i++) {
        moved = fill(settled.get(i), settled, mean, held);
      }
    }
  }

  /** Each plan moves one replica off a node whose disk is too full. */
  private void freeDisk(NodeLoad from, List<RaftGroupInfo> held) {
    List<RaftGroupInfo> groups =
        disks.moveCandidates(from.id(), held).stream().filter(this::isSteady).toList();
    for (RaftGroupInfo group : groups) {
      NodeLoad to =
          loads.values().stream()
              .filter(load -> destinations.mayMove(group, from.id(), load))
              .min(NodeLoad.LIGHTEST)
              .orElse(null);
      if (to != null) {
        if (destinations.areSettled(from, to)) {
          move(group, from.id(), to);
        }
        return;
      }
    }
    if (!groups.isEmpty()) {
      obstacles.put(groups.get(0).group(), Destinations.whyDiskStaysFull(from.id()));
    }
  }

  /** Moves to this node the replica that best evens out the load; false if no move is worth it. */
  private boolean fill(
      NodeLoad to, List<NodeLoad> settled, Shares mean, Map<Integer, List<RaftGroupInfo>> held) {
    RaftGroupInfo best = null;
    int source = 0;
    double most = 0;
    for (NodeLoad from : isBusy(to.id()) ? List.<NodeLoad>of() : settled) {
      Shares gap = from.shares.plus(to.shares, -1);
      Shares beyond = gap.plus(mean, -GAP_MIN);
      boolean leads = from.leaders > to.leaders;
      for (RaftGroupInfo group :
          isBusy(from.id()) ? List.<RaftGroupInfo>of() : held.getOrDefault(from.id(), List.of())) {
        double gain = gain(group, gap);
        boolean better = (group.preferredNode() == from.id()) == leads;
        if ((better ? gain * LEADER_BONUS : gain) > most
            && shares.of(group).times(beyond) >= 0
            && !moves.containsKey(group.group())
            && !obstacles.containsKey(group.group())
            && destinations.areSettled(from, to)
            && destinations.mayMove(group, from.id(), to)) {
          best = group;
          source = from.id();
          most = better ? gain * LEADER_BONUS : gain;
        }
      }
    }
    return best != null && move(best, source, to);
  }

  /**
   * How much a move reduces the two nodes' squared loads. Positive only if the moved load is
   * clearly below their difference.
   */
  private double gain(RaftGroupInfo group, Shares gap) {
    Shares moved = shares.of(group);
    return moved.times(gap.plus(moved, -MOVED_MIN));
  }

  private boolean isBusy(int node) {
    return moving.getOrDefault(node, 0) >= MOVES_A_NODE_MAX;
  }

  private boolean move(RaftGroupInfo group, int from, NodeLoad to) {
    return move(
        group, group.nodeIds().stream().map(node -> node == from ? to.id() : node).toList());
  }

  /** Plans a move, unless it adds work for a busy node. */
  private boolean move(RaftGroupInfo group, List<Integer> next) {
    List<Integer> placed = group.wantedNodes();
    Set<Integer> working = changed(group.nodeIds(), next);
    if (changed(placed, next).stream().filter(working::contains).anyMatch(this::isBusy)) {
      return false;
    }
    take(placed, next);
    disks.move(group, placed, -1);
    disks.move(group, next, 1);
    NodeLoad.hold(NodeLoad.partitions(image, group), placed, -1, loads, shares.of(group));
    NodeLoad.hold(NodeLoad.partitions(image, group), next, 1, loads, shares.of(group));
    moves.put(
        group.group(),
        RaftGroupMove.newBuilder()
            .setRaftGroup(group.group())
            .addAllTarget(
                next.stream()
                    .map(image::node)
                    .filter(Objects::nonNull)
                    .map(NodeInfo::peerId)
                    .toList())
            .build());
    return true;
  }

  private void take(List<Integer> before, List<Integer> after) {
    changed(before, after).forEach(node -> moving.merge(node, 1, Integer::sum));
  }

  private static Set<Integer> changed(List<Integer> before, List<Integer> after) {
    return Sets.symmetricDifference(Set.copyOf(before), Set.copyOf(after));
  }
}
