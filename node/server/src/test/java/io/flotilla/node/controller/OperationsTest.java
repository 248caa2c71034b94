package io.flotilla.node.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.controller.Operations.Operation;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.DrainNodes;
import io.flotilla.proto.state.v1.RaftGroupMove;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which operations are listed, on metadata without real nodes. */
class OperationsTest {

  private static final Duration LONG = Duration.ofHours(1);
  private static final NodeState FIT = new NodeState(false, false, Duration.ZERO, LONG);
  private static final NodeState DRAINED = new NodeState(true, false, Duration.ZERO, LONG);
  private static final NodeState SILENT =
      new NodeState(false, false, Duration.ofSeconds(10), Duration.ZERO);
  private static final NodeState LOST = new NodeState(false, false, LONG, Duration.ZERO);
  private static final List<Integer> STAYS = List.of();
  private static final int ORDERS = 1;
  private static final int AUDIT = 2;

  private final Map<Integer, NodeState> states = new HashMap<>();
  private final TreeMap<Long, RaftGroupInfo> groups = new TreeMap<>();
  private final Map<Integer, TopicInfo> topics = new HashMap<>();
  private final Map<Long, RaftGroupTraffic.Use> uses = new HashMap<>();

  private void nodes(NodeState... all) {
    IntStream.range(0, all.length).forEach(i -> states.put(i + 1, all[i]));
  }

  private void topic(int id, int replicas) {
    String name = id == ORDERS ? "orders" : "audit";
    StoredTopicSettings settings = StoredTopicSettings.getDefaultInstance();
    topics.put(id, new TopicInfo(id, name, replicas, 0, List.of(), settings, List.of()));
  }

  /** A group of 1,000 bytes, with one partition of each existing topic. */
  private void group(long number, List<Integer> on, List<Integer> target) {
    List<PartitionId> carried =
        topics.keySet().stream()
            .map(topic -> new PartitionId(topic, (int) number % 1_000))
            .toList();
    groups.put(
        number,
        new RaftGroupInfo(
            number, peers(on), List.of(), carried, 1, 1, false, 0, false, peers(target), 0));
    uses.put(number, new RaftGroupTraffic.Use(1_000, 0));
  }

  private static List<String> peers(List<Integer> on) {
    return on.stream().map(node -> node + ".a").toList();
  }

  private Operations operations() {
    TreeMap<Integer, NodeInfo> nodes = new TreeMap<>();
    states.forEach(
        (id, state) ->
            nodes.put(
                id,
                new NodeInfo(
                    id, "a", "h", 1, 2, "", "1", state.drained(), 1, false, List.of(), null)));
    MetadataImage image = new MetadataImage(1, nodes, new TreeMap<>(), topics, groups, 1, 9_999);
    return new Operations(
        image, new MovePlan(image, states, PartitionConfig.defaults(), uses), uses);
  }

  private Operation only() {
    assertThat(operations().list()).hasSize(1);
    return operations().list().get(0);
  }

  private List<String> ids() {
    return operations().list().stream().map(Operation::id).toList();
  }

  @Test
  void anIdleClusterHasNoOperations() {
    nodes(FIT, FIT, FIT);
    topic(ORDERS, 3);
    group(1000, List.of(1, 2, 3), STAYS);
    assertThat(ids()).isEmpty();
    assertThatThrownBy(() -> operations().cancel("drain-1")).hasMessageEndingWith("there are none");
    assertThat(operations().cancel("balance").getMoveRaftGroups().getRaftGroupsList()).isEmpty();
  }

  @Test
  void aDrainRunsWaitsAndIsDone() {
    nodes(FIT, FIT, FIT, DRAINED);
    topic(ORDERS, 3);
    group(1000, List.of(1, 2, 4), STAYS);
    group(1001, List.of(1, 3, 4), List.of(1, 3, 2));
    assertThat(only())
        .isEqualTo(
            new Operation("drain-4", "move all replicas away from node 4", 2, 2_000, false, ""));
    assertThat(operations().cancel("drain-4").getDrainNodes())
        .isEqualTo(DrainNodes.newBuilder().addNodeIds(4).setCancelled(true).build());
    assertThatThrownBy(() -> operations().cancel("drain-3"))
        .hasMessageEndingWith("there are drain-4");

    group(1001, List.of(1, 3, 2), STAYS);
    states.put(3, new NodeState(false, true, Duration.ZERO, LONG));
    assertThat(only().waiting()).isTrue();
    assertThat(only().obstacle()).contains("Raft group 1000", "node 3 has a full disk");

    group(1000, List.of(1, 2, 3), STAYS);
    assertThat(only().groups()).isZero();
    assertThat(only().waiting()).isFalse();
  }

  @Test
  void aMoveWhoseNewReplicaIsAMemberHasNoBytesLeft() {
    nodes(FIT, FIT, FIT, DRAINED);
    topic(ORDERS, 3);
    group(1000, List.of(1, 2, 4, 3), List.of(1, 2, 3));

    assertThat(only().bytes()).isZero();
  }

  private void lacks(long group, int node, long bytes, String obstacle) {
    var backlog = new RaftGroupTraffic.Backlog(bytes, true, obstacle);
    uses.put(group, new RaftGroupTraffic.Use(100L << 30, 0, Map.of(node, backlog)));
  }

  @Test
  void aNodeThatCatchesUpShowsItsBytesItsTimeAndItsObstacle() {
    nodes(FIT, FIT, FIT);
    topic(ORDERS, 3);
    group(1000, List.of(1, 2, 3), STAYS);
    TimeLeft time = new TimeLeft();
    lacks(1000, 3, 900, "");
    time.sample(operations().list(), 0);
    assertThat(time.of("catch-up-3")).isZero();

    lacks(1000, 3, 600, "");
    time.sample(operations().list(), Duration.ofSeconds(10).toNanos());
    assertThat(only())
        .isEqualTo(new Operation("catch-up-3", "bring node 3 up to date", 1, 600, false, ""));
    assertThat(time.of("catch-up-3")).hasSeconds(20);

    lacks(1000, 3, 600, "no space");
    assertThat(only().waiting()).isTrue();
    assertThat(operations().obstacles()).containsEntry(1000L, "node 3 cannot copy it: no space");
  }

  @Test
  void aMoveThatHasCopiedMuchWaitsForARestartOfItsDestination() {
    nodes(FIT, FIT, DRAINED, new NodeState(false, false, Duration.ofMinutes(2), Duration.ZERO));
    topic(ORDERS, 3);
    group(1000, List.of(1, 2, 3), List.of(1, 2, 4));
    lacks(1000, 4, 50L << 30, "");
    assertThat(only().bytes()).isEqualTo(50L << 30);
    assertThat(only().obstacle()).isEmpty();

    lacks(1000, 4, 100L << 30, "");
    assertThat(only().obstacle()).contains("its replica on node 4 cannot move");
  }

  @Test
  void aSilentNodeIsReplacedOnceItIsLost() {
    nodes(FIT, SILENT, FIT, FIT);
    topic(ORDERS, 3);
    group(1000, List.of(1, 2, 3), STAYS);
    assertThat(only().id()).isEqualTo("replace-2");
    assertThat(only().waiting()).isTrue();
    assertThat(only().obstacle()).contains("partitions.replace-after");

    states.put(2, LOST);
    assertThat(only().waiting()).isFalse();
    assertThatThrownBy(() -> operations().cancel("replace-2"))
        .hasMessageContaining("start that node");

    group(1000, List.of(1, 4, 3), STAYS);
    assertThat(ids()).isEmpty();
  }

  @Test
  void aTopicGetsMoreReplicasAndItsNeighboursLoseThemWithIt() {
    nodes(FIT, FIT, FIT);
    topic(ORDERS, 3);
    topic(AUDIT, 2);
    group(1000, List.of(1, 2), List.of(1, 2, 3));
    assertThat(only().goal()).isEqualTo("set the replicas of orders to 3");
    assertThatThrownBy(() -> operations().cancel("replicas-orders"))
        .hasMessageContaining("flotilla topic alter orders --replicas N");

    group(1000, List.of(1, 2, 3), STAYS);
    assertThat(ids()).isEmpty();
    topic(ORDERS, 2);
    assertThat(ids()).containsExactly("replicas-audit", "replicas-orders");
  }

  @Test
  void aLeftoverDrainedMemberIsNotATopicChange() {
    nodes(DRAINED, FIT);
    topic(ORDERS, 1);
    group(1000, List.of(1, 2), List.of(2));
    assertThat(ids()).containsExactly("drain-1");
  }

  @Test
  void movesThatAreOnlyPlannedCountAsBalancing() {
    nodes(FIT, FIT);
    topic(ORDERS, 1);
    IntStream.range(1000, 1004).forEach(group -> group(group, List.of(1), STAYS));
    assertThat(only())
        .isEqualTo(new Operation("balance", "balance load, disks and racks", 2, 2_000, false, ""));
  }

  @Test
  void cancelledBalancingLeavesOtherMovesAloneAndReturnsToNoSilentNode() {
    nodes(FIT, FIT, FIT, FIT, DRAINED, SILENT);
    topic(ORDERS, 3);
    group(1000, List.of(1, 2, 3), List.of(1, 2, 4));
    group(1001, List.of(1, 2, 5), List.of(1, 2, 3));
    group(1002, List.of(3, 4, 6), List.of(3, 4, 1));
    group(1003, List.of(3, 4), List.of(3, 4, 2));
    assertThat(ids()).containsExactly("drain-5", "replace-6", "balance", "replicas-orders");
    assertThat(operations().cancel("balance").getMoveRaftGroups().getRaftGroupsList())
        .containsExactly(
            RaftGroupMove.newBuilder()
                .setRaftGroup(1000)
                .addAllTarget(peers(List.of(1, 2, 3)))
                .build());

    group(1000, List.of(1, 2, 3), List.of(1, 2, 3));
    assertThat(ids()).doesNotContain("balance");
  }
}
