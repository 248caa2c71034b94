package io.flotilla.node.controller;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.core.metadata.Metadata;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.proto.state.v1.AlterTopic;
import io.flotilla.proto.state.v1.CreateTopic;
import io.flotilla.proto.state.v1.CreateTopics;
import io.flotilla.proto.state.v1.DrainNodes;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MoveGroups;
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
import org.junit.jupiter.api.Test;

/**
 * Clusters of made-up nodes grow, shrink, and lose nodes, for hours of virtual time. Metadata,
 * placement and plans are the product's. Raft is as MemberRepair has it: one member changes at a
 * time, after its rows were copied. {@code -Dflotilla.rounds} says how many clusters there are.
 */
class MovesSimulationTest {

  private static final int ROUNDS = Integer.getInteger("flotilla.rounds", 5);
  private static final int HOUR = 3_600;

  /** Seconds from plan to plan. */
  private static final int STEP = 5;

  /** What a node copies meanwhile. */
  private static final long COPIED = STEP * (64L << 20);

  private static final PartitionConfig LIMITS = PartitionConfig.defaults();

  /** A cluster, and what becomes of it. */
  private static final class World {
    final Random random;
    final Metadata metadata = new Metadata();
    final Map<Integer, Integer> changedAt = new TreeMap<>(); // node → when it came or went
    final Set<Integer> down = new HashSet<>();
    final Map<Long, GroupTraffic.Use> uses = new HashMap<>();
    final Map<Long, List<String>> members = new HashMap<>(); // as Raft has them
    final Map<Long, Long> copied = new HashMap<>(); // bytes of the next member of a group
    final boolean racks;
    int now = HOUR;
    int topics;
    long index;
    int moves;
    long bytesMoved;

    World(Random random) {
      this.random = random;
      this.racks = random.nextBoolean();
    }

    void join() {
      int id = 1 + metadata.image().nodes().size();
      metadata.done(
          MetadataCommand.newBuilder()
              .setRegisterNode(
                  RegisterNode.newBuilder()
                      .setNodeId(id)
                      .setIncarnation("a")
                      .setRack(racks ? "r" + id % 4 : "")));
      changedAt.put(id, now);
    }

    NodeState state(NodeInfo node) {
      Duration since = Duration.ofSeconds(now - requireNonNull(changedAt.get(node.nodeId())));
      return down.contains(node.nodeId())
          ? new NodeState(node.draining(), false, since.plusSeconds(1), Duration.ZERO)
          : new NodeState(node.draining(), false, Duration.ZERO, since);
    }

    MovePlan plan() {
      MetadataImage image = metadata.image();
      Map<Integer, NodeState> states = new HashMap<>();
      image.nodes().values().forEach(node -> states.put(node.nodeId(), state(node)));
      return new MovePlan(image, states, LIMITS, uses);
    }

    boolean isUp(String peer) {
      return !down.contains(NodeIdentity.nodeIdOf(peer));
    }

    void step() {
      MovePlan plan = plan();
      if (!plan.moves().isEmpty()) {
        moves += plan.moves().size();
        metadata.done(
            MetadataCommand.newBuilder()
                .setMoveGroups(MoveGroups.newBuilder().addAllGroups(plan.moves())));
      }
      metadata.image().groups().values().stream().filter(g -> g.moves()).forEach(this::work);
      now += STEP;
    }

    /** What the group's leader does about its members, if there is one. */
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
        long size = uses.getOrDefault(group.group(), GroupTraffic.Use.NONE).stored();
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
                      .setGroup(group.group())
                      .setIndex(++index)
                      .addAllPeers(next)));
    }

    void create() {
      MetadataImage image = metadata.image();
      List<NodeInfo> alive = new ArrayList<>();
      List<NodeInfo> silent = new ArrayList<>();
      image.nodes().values().stream()
          .filter(node -> !node.draining())
          .forEach(node -> (down.contains(node.nodeId()) ? silent : alive).add(node));
      Placement placement = new Placement(image, alive, silent, LIMITS);
      CreateTopic topic =
          CreateTopic.newBuilder()
              .setName("t" + ++topics)
              .setPartitions(1 + random.nextInt(6))
              .setReplicationFactor(1 + random.nextInt(3))
              .build();
      try {
        CreateTopic placed = placement.place(topic);
        metadata.done(
            MetadataCommand.newBuilder()
                .setCreateTopics(
                    CreateTopics.newBuilder().addAllGroups(placement.opened()).addTopics(placed)));
      } catch (FlotillaException tooFewAnswer) {
        topics--;
      }
      for (long group : metadata.image().groups().keySet()) {
        double size = Math.pow(10, 6 + 4.5 * random.nextDouble());
        uses.computeIfAbsent(
            group, g -> new GroupTraffic.Use((long) size, 1e7 * random.nextDouble()));
      }
    }

    /** Something happens, if it may. */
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
          if (down.size() < (nodes.size() - 1) / 2 && down.add(any.nodeId())) {
            changedAt.put(any.nodeId(), now);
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

    void revive() {
      down.forEach(node -> changedAt.put(node, now));
      down.clear();
    }

    /** Until nothing has moved for a while. */
    void rest() {
      int before = moves;
      for (int quiet = 0; quiet < 120; quiet += STEP) {
        assertThat(now).as("it comes to rest").isLessThan(100 * HOUR);
        step();
        boolean going = metadata.image().groups().values().stream().anyMatch(g -> g.moves());
        quiet = going || moves > before ? 0 : quiet;
        before = moves;
      }
    }

    void demandWhole() {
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
  }

  @Test
  void clustersComeToRestWholeWhateverHappenedAndThenNothingMovesForAnHour() {
    long seed = Long.getLong("flotilla.seed", System.nanoTime());
    System.out.println("-Dflotilla.seed=" + seed);
    Random random = new Random(seed);
    for (int round = 0; round < ROUNDS; round++) {
      World world = new World(random);
      for (int node = 0; node < 3 + random.nextInt(3); node++) {
        world.join();
      }
      for (int topic = 0; topic < 5 + random.nextInt(20); topic++) {
        world.create();
      }
      for (int i = 0; i < 20; i++) {
        world.happen();
        for (int until = world.now + random.nextInt(20 * 60); world.now < until; ) {
          world.step();
        }
      }
      world.revive();
      world.rest();
      world.demandWhole();

      int moved = world.moves;
      for (int until = world.now + HOUR; world.now < until; ) {
        world.step();
      }
      assertThat(world.moves).isEqualTo(moved);
    }
  }

  /** What a new node gets has to be copied, and hardly anything else. */
  @Test
  void aNodeThatJoinsCostsLittleMoreThanWhatItGets() {
    Random random = new Random(1);
    long moved = 0;
    long got = 0;
    for (int round = 0; round < 10; round++) {
      World world = new World(random);
      for (int node = 0; node < 4; node++) {
        world.join();
      }
      for (int topic = 0; topic < 60; topic++) {
        world.create();
      }
      world.rest();
      moved -= world.bytesMoved;

      world.join();
      world.rest();

      moved += world.bytesMoved;
      for (RaftGroupInfo group : world.metadata.image().groups().values()) {
        long size = requireNonNull(world.uses.get(group.group())).stored();
        got += group.nodeIds().contains(5) ? size : 0;
      }
    }
    System.out.printf("%.2f times as much moves as new nodes get%n", (double) moved / got);
    assertThat(moved).isBetween(got, got * 13 / 10);
  }
}
