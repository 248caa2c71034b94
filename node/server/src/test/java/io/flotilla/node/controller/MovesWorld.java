package io.flotilla.node.controller;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.core.metadata.Metadata;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.proto.state.v1.AlterTopic;
import io.flotilla.proto.state.v1.CreateTopic;
import io.flotilla.proto.state.v1.CreateTopics;
import io.flotilla.proto.state.v1.DrainNodes;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MoveRaftGroups;
import io.flotilla.proto.state.v1.RaftGroupMove;
import io.flotilla.proto.state.v1.RegisterNode;
import io.flotilla.proto.state.v1.ReportMembers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The state of one simulated cluster of {@link MovesSimulationTest}. */
final class MovesWorld {

  static final int HOUR = 3_600;

  /** Seconds between two plans. */
  private static final int STEP = 5;

  /** How much a node copies between two plans. */
  private static final long COPIED = STEP * (64L << 20);

  private final PartitionConfig limits;

  final Random random;
  final Metadata metadata = new Metadata();
  final Map<Integer, Integer> changedAt = new TreeMap<>(); // node → when it joined or left
  final Set<Integer> down = new HashSet<>();
  final Map<Long, RaftGroupTraffic.Use> uses = new HashMap<>();
  final Map<Long, List<String>> members = new HashMap<>(); // as Raft has them
  final Map<Long, Long> copied = new HashMap<>(); // bytes copied to the new member
  final Map<Integer, Long> disks = new HashMap<>(); // bytes; other disks are unlimited
  final Map<Integer, Integer> joinedAt = new HashMap<>();
  final boolean racks;
  int now = HOUR;
  int idleSkip; // seconds without a plan after one that found nothing to do
  int topics;
  long index;
  int moves;
  long bytesMoved;

  MovesWorld(Random random) {
    this(random, random.nextBoolean(), 16);
  }

  MovesWorld(Random random, boolean racks, int processors) {
    this.random = random;
    this.racks = racks;
    PartitionConfig d = PartitionConfig.defaults();
    this.limits =
        new PartitionConfig(
            d.inFlightBytesMax(),
            d.nodeInFlightBytesMax(),
            d.maxPerNode(),
            d.groupsPerTopic(),
            PartitionConfig.groupsFor(processors, 0),
            d.groupsMax(),
            d.scrubInterval(),
            d.scrubBytesPerSecond(),
            d.replaceAfter(),
            d.balanceAfter());
  }

  void join() {
    int id = 1 + metadata.image().nodes().size();
    metadata.done(
        MetadataCommand.newBuilder()
            .setRegisterNode(
                RegisterNode.newBuilder()
                    .setNodeId(id)
                    .setIncarnation("a")
                    .setFeatureLevel(FeatureLevel.newest())
                    .setRack(racks ? "r" + id % 4 : "")));
    changedAt.put(id, now);
    joinedAt.put(id, now);
  }

  NodeState state(NodeInfo node) {
    Duration since = Duration.ofSeconds(now - requireNonNull(changedAt.get(node.nodeId())));
    long spare =
        disks.isEmpty() ? Long.MAX_VALUE : Math.max(0, disk(node.nodeId()) - used(node.nodeId()));
    boolean isNew =
        now - requireNonNull(joinedAt.get(node.nodeId())) < limits.balanceAfter().toSeconds();
    return down.contains(node.nodeId())
        ? new NodeState(node.draining(), false, since.plusSeconds(1), Duration.ZERO)
        : new NodeState(node.draining(), spare == 0, Duration.ZERO, since, isNew, spare);
  }

  long disk(int node) {
    return disks.getOrDefault(node, Long.MAX_VALUE);
  }

  long size(RaftGroupInfo group) {
    return uses.getOrDefault(group.group(), RaftGroupTraffic.Use.NONE).stored();
  }

  private Stream<RaftGroupInfo> placedOn(int node) {
    String peer = node + ".a";
    return metadata.image().groups().values().stream().filter(group -> group.isPlacedOn(peer));
  }

  /** Includes the copies in progress. */
  long used(int node) {
    String peer = node + ".a";
    return placedOn(node)
        .mapToLong(
            group ->
                group.peers().contains(peer) ? size(group) : copied.getOrDefault(group.group(), 0L))
        .sum();
  }

  /** Of a node that was just chosen to get a replica. */
  private void requireLimits(int node) {
    assertThat(placedOn(node).mapToLong(this::size).sum())
        .isLessThanOrEqualTo((long) (0.85 * disk(node)));
    assertThat(
            placedOn(node)
                .filter(group -> !group.nodeIds().contains(node))
                .filter(group -> group.peers().stream().allMatch(this::isUp)))
        .as("copies that can go on")
        .hasSizeLessThanOrEqualTo(MovePlan.MOVES_A_NODE_MAX);
    List<RaftGroupInfo> held =
        placedOn(node).filter(group -> group.wantedNodes().contains(node)).toList();
    assertThat(held).hasSizeLessThanOrEqualTo(limits.groupsMax());
    assertThat(held.stream().mapToInt(one -> one.partitions().size()).sum())
        .isLessThanOrEqualTo(limits.maxPerNode());
  }

  /** The largest deviation of a node's load from the average, as a fraction of the average. */
  double imbalance() {
    MetadataImage image = metadata.image();
    RaftGroupShares shares = new RaftGroupShares(image, uses);
    var loads =
        image.nodes().values().stream()
            .filter(node -> !node.draining())
            .mapToDouble(node -> placedOn(node.nodeId()).mapToDouble(g -> shares.of(g).sum()).sum())
            .summaryStatistics();
    return Math.max(
        loads.getMax() / loads.getAverage() - 1, 1 - loads.getMin() / loads.getAverage());
  }

  MovePlan plan() {
    MetadataImage image = metadata.image();
    Map<Integer, NodeState> states = new HashMap<>();
    image.nodes().values().forEach(node -> states.put(node.nodeId(), state(node)));
    return new MovePlan(image, states, limits, uses);
  }

  boolean isUp(String peer) {
    return !down.contains(NodeIdentity.nodeIdOf(peer));
  }

  void step() {
    MovePlan plan = plan();
    if (!plan.moves().isEmpty()) {
      MetadataImage before = metadata.image();
      moves += plan.moves().size();
      metadata.done(
          MetadataCommand.newBuilder()
              .setMoveRaftGroups(MoveRaftGroups.newBuilder().addAllRaftGroups(plan.moves())));
      for (RaftGroupMove move : plan.moves()) {
        RaftGroupInfo group = requireNonNull(before.group(move.getRaftGroup()));
        move.getTargetList().stream()
            .filter(peer -> !group.isPlacedOn(peer))
            .forEach(peer -> requireLimits(NodeIdentity.nodeIdOf(peer)));
      }
    }
    metadata.image().groups().values().stream().filter(g -> g.moves()).forEach(this::work);
    now += STEP;
  }

  /** Simulates the membership changes made by the group's leader, if it has one. */
  void work(RaftGroupInfo group) {
    List<String> has = members.computeIfAbsent(group.group(), g -> group.peers());
    if (2 * has.stream().filter(this::isUp).count() <= has.size()) {
      return;
    }
    List<String> wanted = group.target().stream().filter(peer -> !has.contains(peer)).toList();
    List<String> missing = wanted.stream().filter(this::isUp).toList();
    if (missing.isEmpty() && !wanted.isEmpty()) {
      return;
    }
    List<String> gone = has.stream().filter(peer -> !group.target().contains(peer)).toList();
    List<String> next = new ArrayList<>(has);
    if (!missing.isEmpty()) {
      long size = size(group);
      if (copied.merge(group.group(), COPIED / MovePlan.MOVES_A_NODE_MAX, Long::sum) < size) {
        return;
      }
      bytesMoved += size;
      next.add(missing.get(0));
    }
    if (!gone.isEmpty()) {
      next.remove(gone.stream().filter(peer -> !isUp(peer)).findFirst().orElse(gone.get(0)));
    }
    copied.remove(group.group());
    if (!missing.isEmpty() || gone.isEmpty()) {
      long lived = has.stream().filter(this::isUp).count();
      assertThat(next.stream().filter(this::isUp).count()).isGreaterThanOrEqualTo(lived);
    }
    assertThat(next.stream().map(NodeIdentity::nodeIdOf)).doesNotHaveDuplicates();
    members.put(group.group(), List.copyOf(next));
    metadata.done(
        MetadataCommand.newBuilder()
            .setReportMembers(
                ReportMembers.newBuilder()
                    .setRaftGroup(group.group())
                    .setIndex(++index)
                    .addAllPeers(next)));
  }

  void create() {
    create(1 + random.nextInt(6), 1 + random.nextInt(3));
  }

  void create(int partitions, int replicas) {
    MetadataImage image = metadata.image();
    List<NodeInfo> alive = new ArrayList<>();
    List<NodeInfo> silent = new ArrayList<>();
    image.nodes().values().stream()
        .filter(node -> !node.draining())
        .forEach(node -> (down.contains(node.nodeId()) ? silent : alive).add(node));
    Placement placement = new Placement(image, alive, silent, limits);
    CreateTopic topic =
        CreateTopic.newBuilder()
            .setName("t" + ++topics)
            .setPartitions(partitions)
            .setReplicationFactor(replicas)
            .build();
    try {
      CreateTopic placed = placement.place(topic);
      metadata.done(
          MetadataCommand.newBuilder()
              .setCreateTopics(
                  CreateTopics.newBuilder()
                      .addAllRaftGroups(placement.opened())
                      .addTopics(placed)));
    } catch (FlotillaException tooFewAnswer) {
      topics--;
    }
    for (long group : metadata.image().groups().keySet()) {
      double size = Math.pow(10, 6 + 4.5 * random.nextDouble());
      uses.computeIfAbsent(
          group, g -> new RaftGroupTraffic.Use((long) size, 1e7 * random.nextDouble()));
    }
  }

  /** Applies a random event, if it is allowed. */
  void happen() {
    List<NodeInfo> nodes = List.copyOf(metadata.image().nodes().values());
    NodeInfo any = nodes.get(random.nextInt(nodes.size()));
    long staying = nodes.stream().filter(node -> !node.draining()).count();
    switch (random.nextInt(7)) {
      case 0 -> {
        if (nodes.size() < 9) {
          join();
        }
      }
      case 1 -> {
        if (down.size() < (nodes.size() - 1) / 2) {
          kill(any.nodeId());
        }
      }
      case 2, 3 -> revive();
      case 4 -> {
        if (any.draining() || staying > 3) {
          drain(any, any.draining());
        }
      }
      case 5 -> create();
      default -> {
        List<TopicInfo> all = List.copyOf(metadata.image().topics().values());
        metadata.done(
            MetadataCommand.newBuilder()
                .setAlterTopic(
                    AlterTopic.newBuilder()
                        .setName(all.get(random.nextInt(all.size())).name())
                        .setReplicationFactor(1 + random.nextInt(3))));
      }
    }
  }

  void drain(NodeInfo node, boolean cancelled) {
    metadata.done(
        MetadataCommand.newBuilder()
            .setDrainNodes(
                DrainNodes.newBuilder().addNodeIds(node.nodeId()).setCancelled(cancelled)));
  }

  void kill(int node) {
    if (down.add(node)) {
      changedAt.put(node, now);
    }
  }

  void revive() {
    down.forEach(node -> changedAt.put(node, now));
    down.clear();
  }

  private boolean isMoving() {
    return metadata.image().groups().values().stream().anyMatch(g -> g.moves());
  }

  void run(int seconds) {
    for (int until = now + seconds; now < until; ) {
      int before = moves;
      step();
      now += moves > before || isMoving() ? 0 : idleSkip;
    }
  }

  /** Runs until nothing has moved for a while. */
  void rest() {
    int before = moves;
    for (int quiet = 0; quiet < 120; quiet += STEP) {
      assertThat(now).as("it comes to rest").isLessThan(100 * HOUR);
      step();
      quiet = isMoving() || moves > before ? 0 : quiet;
      before = moves;
    }
  }

  void requireWhole() {
    MetadataImage image = metadata.image();
    assertThat(plan().obstacles()).isEmpty();
    long free =
        image.nodes().values().stream()
            .filter(node -> !node.draining())
            .map(node -> racks ? node.rack() : node.nodeId())
            .distinct()
            .count();
    for (RaftGroupInfo group : image.groups().values()) {
      int wanted =
          group.partitions().stream()
              .mapToInt(id -> requireNonNull(image.topic(id.topicId())).replicationFactor())
              .max()
              .orElse(group.peers().size());
      assertThat(group.peers()).hasSize(wanted);
      assertThat(
              group.nodeIds().stream()
                  .map(node -> racks ? requireNonNull(image.node(node)).rack() : node)
                  .distinct()
                  .count())
          .isEqualTo(Math.min(free, wanted));
      assertThat(group.nodeIds()).noneMatch(node -> requireNonNull(image.node(node)).draining());
    }
  }

  void requireQuietHour() {
    int moved = moves;
    run(HOUR);
    assertThat(moves).isEqualTo(moved);
  }

  /**
   * Checks that no replica stays on a node with clearly more load, by every measure, than a
   * possible target.
   */
  void requireBalanced() {
    MetadataImage image = metadata.image();
    RaftGroupShares shares = new RaftGroupShares(image, uses);
    var staying = image.nodes().values().stream().filter(node -> !node.draining()).toList();
    Map<Integer, NodeLoad> loads = NodeLoad.of(image, staying, shares::of);
    Shares all =
        loads.values().stream()
            .map(load -> load.shares)
            .reduce(Shares.NONE, (a, b) -> a.plus(b, 1));
    for (RaftGroupInfo group : image.groups().values()) {
      for (int from : group.nodeIds()) {
        for (NodeLoad to : loads.values()) {
          Shares gap = requireNonNull(loads.get(from)).shares.plus(to.shares, -1);
          boolean may =
              group.nodeIds().stream()
                  .noneMatch(
                      node ->
                          node == to.id() || (racks && node != from && node % 4 == to.id() % 4));
          assertThat(
                  may
                      && isPositive(gap.plus(all, -0.2 / loads.size()))
                      && isPositive(gap.plus(shares.of(group), -1.1)))
              .as("group %d should move from node %d to %d", group.group(), from, to.id())
              .isFalse();
        }
      }
    }
  }

  private static boolean isPositive(Shares shares) {
    return shares.partitions() > 0 && shares.stored() > 0 && shares.written() > 0;
  }
}
