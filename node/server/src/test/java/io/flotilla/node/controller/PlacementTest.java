package io.flotilla.node.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.CreateTopic;
import io.flotilla.proto.state.v1.RaftGroupChoice;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which Raft groups topics are placed in. New groups are checked by their lists of peers. */
class PlacementTest {

  /** Groups that a node opens before topics share them. */
  private static final int PER_NODE = 6;

  private static PartitionConfig limits(int perTopic, int perNode, int groupsMax) {
    return new PartitionConfig(
        2 << 20,
        2 << 20,
        100,
        perTopic,
        perNode,
        groupsMax,
        Duration.ZERO,
        1 << 20,
        Duration.ZERO,
        Duration.ZERO);
  }

  private static Placement over(String... racks) {
    return new Placement(MetadataImage.EMPTY, nodes(racks), List.of(), limits(1, PER_NODE, 50));
  }

  private static List<NodeInfo> nodes(String... racks) {
    List<NodeInfo> nodes = new ArrayList<>();
    for (int i = 0; i < racks.length; i++) {
      nodes.add(
          new NodeInfo(i + 1, "aa", "h", 1, 2, racks[i], "1", false, 1, false, List.of(), null));
    }
    return nodes;
  }

  private static CreateTopic.Builder topic(int partitions, int replicas) {
    return CreateTopic.newBuilder().setPartitions(partitions).setReplicationFactor(replicas);
  }

  /** Places the topic. Returns its groups as indexes into the newly opened groups. */
  private static List<Integer> place(Placement placement, CreateTopic.Builder topic) {
    return placement.place(topic.build()).getRaftGroupsList().stream()
        .map(RaftGroupChoice::getOpened)
        .toList();
  }

  private static List<String> peers(Placement placement, int opened) {
    return placement.opened().get(opened).getPeersList();
  }

  /** Groups from 1000 up, each with these partitions, on three nodes that lead in turn. */
  private static MetadataImage carrying(int... partitions) {
    TreeMap<Long, RaftGroupInfo> groups = new TreeMap<>();
    for (int i = 0; i < partitions.length; i++) {
      List<String> peers =
          List.of((1 + i % 3) + ".aa", (1 + (i + 1) % 3) + ".aa", (1 + (i + 2) % 3) + ".aa");
      int topic = i + 1;
      groups.put(
          1000L + i,
          new RaftGroupInfo(
              1000L + i,
              peers,
              IntStream.range(0, partitions[i]).mapToObj(p -> new PartitionId(topic, p)).toList(),
              0,
              0));
    }
    TreeMap<Integer, NodeInfo> nodes = new TreeMap<>();
    nodes("", "", "").forEach(node -> nodes.put(node.nodeId(), node));
    return new MetadataImage(
        1, nodes, new TreeMap<>(), Map.of(), groups, 100, 1000 + partitions.length);
  }

  private static List<Long> joined(Placement placement, CreateTopic.Builder topic) {
    return placement.place(topic.build()).getRaftGroupsList().stream()
        .map(RaftGroupChoice::getRaftGroup)
        .toList();
  }

  @ParameterizedTest(name = "{0} processors, {1} GiB: {2} groups")
  @CsvSource({"1,10,6", "2,250,6", "4,250,9", "8,250,18", "16,250,32", "64,10,32", "2,2000,32"})
  void thirtyTopicsGetAsManyGroupsAsTheMachineNeeds(int processors, long diskGib, int groups) {
    int perNode = PartitionConfig.groupsFor(processors, diskGib << 30);
    Placement placement =
        new Placement(MetadataImage.EMPTY, nodes("", "", ""), List.of(), limits(1, perNode, 50));
    IntStream.range(0, 30).forEach(i -> assertThat(place(placement, topic(3, 3))).hasSize(3));
    assertThat(placement.opened()).hasSize(groups);
  }

  @Test
  void busyAndLargeGroupsAreReplacedByNewOnesForLaterTopics() {
    Placement placement =
        new Placement(
                carrying(1, 1, 9, 9, 9, 9), nodes("", "", ""), List.of(), limits(1, PER_NODE, 50))
            .with(
                Map.of(
                    1000L,
                    new RaftGroupTraffic.Use(Placement.LARGE_BYTES, 0),
                    1001L,
                    new RaftGroupTraffic.Use(0, (double) Placement.BUSY_BYTES)));
    for (int i = 0; i < 30; i++) {
      assertThat(joined(placement, topic(1, 3))).doesNotContain(1000L, 1001L);
    }
    assertThat(placement.opened()).hasSize(2);
  }

  @Test
  void aNodeWithThirtyTwoLargeGroupsGetsNoMore() {
    MetadataImage image = carrying(IntStream.range(0, 32).map(i -> 1).toArray());
    Placement placement =
        new Placement(image, nodes("", "", ""), List.of(), limits(1, PER_NODE, 50))
            .with(
                Maps.asMap(
                    image.groups().keySet(),
                    group -> new RaftGroupTraffic.Use(Placement.LARGE_BYTES, 0)));
    assertThat(joined(placement, topic(6, 3))).hasSize(3);
    assertThat(placement.opened()).isEmpty();
  }

  @Test
  void theLastLightGroupDoesNotGetAllNewTopics() {
    MetadataImage image = carrying(IntStream.range(0, 32).map(i -> 1).toArray());
    Placement placement =
        new Placement(image, nodes("", "", ""), List.of(), limits(1, PER_NODE, 50))
            .with(
                Maps.asMap(
                    image.groups().keySet(),
                    group ->
                        new RaftGroupTraffic.Use(group == 1000 ? 0 : Placement.LARGE_BYTES, 0)));
    assertThat(IntStream.range(0, 32).mapToObj(i -> joined(placement, topic(1, 3))))
        .doesNotHaveDuplicates();
  }

  @Test
  void topicsGetTheirOwnGroupsWhileThereIsRoomAndThenShare() {
    Placement placement = over("", "", "");
    for (int i = 0; i < PER_NODE; i++) {
      assertThat(place(placement, topic(1, 3))).containsExactly(i);
    }
    for (int i = 0; i < 10 * PER_NODE; i++) {
      assertThat(place(placement, topic(1, 3))).containsExactly(i % PER_NODE);
    }
    assertThat(placement.opened()).hasSize(PER_NODE);
  }

  @Test
  void partitionsOfATopicShareOneGroupPerLeaderNode() {
    assertThat(place(over("", "", ""), topic(1, 3))).hasSize(1);
    assertThat(place(over("", "", ""), topic(6, 3))).hasSize(3);
    assertThat(place(over("", "", ""), topic(100, 3))).hasSize(3);
    List<NodeInfo> nodes = nodes("", "", "");
    Placement four =
        new Placement(MetadataImage.EMPTY, nodes, List.of(), limits(4, 2 * PER_NODE, 50));
    assertThat(place(four, topic(100, 3))).as("four to lead for each node").hasSize(12);
    assertThat(place(over("", "", ""), topic(2, 3))).as("never without a partition").hasSize(2);

    Placement oneIsDown =
        new Placement(
            MetadataImage.EMPTY, nodes.subList(0, 2), nodes.subList(2, 3), limits(1, 6, 50));
    assertThat(place(oneIsDown, topic(30, 3))).as("it is to lead none").hasSize(2);
  }

  @Test
  void aTopicJoinsTheLeastLoadedGroupsWithDistinctLeaders() {
    Placement placement =
        new Placement(
            carrying(5, 2, 9, 1, 7, 8), nodes("", "", ""), List.of(), limits(1, PER_NODE, 50));
    assertThat(joined(placement, topic(1, 3))).containsExactly(1003L);
    assertThat(joined(placement, topic(6, 3))).containsExactlyInAnyOrder(1001L, 1003L, 1005L);
  }

  @Test
  void aNodeThatWasAwayGetsNewGroupsAlthoughTheOthersHaveTheirs() {
    Placement placement =
        new Placement(
            carrying(1, 1, 1, 1, 1, 1, 1, 1),
            nodes("", "", "", "", ""),
            List.of(),
            limits(1, PER_NODE, 50));
    CreateTopic.Builder topic = topic(1, 3);
    for (int i = 0; i < 10; i++) {
      assertThat(joined(placement, topic)).hasSize(1);
    }
    assertThat(placement.opened())
        .as("five nodes have six each on average")
        .hasSize(2)
        .allSatisfy(group -> assertThat(group.getPeersList()).contains("4.aa", "5.aa"));
  }

  @Test
  void anEmptyGroupIsUsedBeforeANewOneIsOpened() {
    Placement placement =
        new Placement(carrying(3, 0, 2), nodes("", "", ""), List.of(), limits(1, PER_NODE, 50));
    assertThat(joined(placement, topic(1, 3))).containsExactly(1001L);
    assertThat(joined(placement, topic(1, 3))).as("a new one").containsExactly(0L);
  }

  @Test
  void nodesWithLittleMemoryShareSooner() {
    Placement placement =
        new Placement(carrying(1, 1, 1), nodes("", "", ""), List.of(), limits(1, PER_NODE, 3));
    assertThat(joined(placement, topic(1, 3))).containsExactly(1000L);
  }

  @Test
  void dedicatedGroupsAreGrantedUntilTheNodesAreFull() {
    Placement placement =
        new Placement(carrying(1, 1, 1), nodes("", "", ""), List.of(), limits(1, 2, 5));
    CreateTopic.Builder own = topic(1, 3).setOwnRaftGroups(true);
    assertThat(joined(placement, own)).containsExactly(0L);
    assertThat(joined(placement, topic(1, 3))).as("nobody joins it").doesNotContain(0L);
    assertThat(joined(placement, own)).containsExactly(0L);
    assertThatThrownBy(() -> joined(placement, own))
        .hasMessage("a node would hold 6 Raft groups; the limit is 5");
    assertThat(placement.opened()).as("what was refused opens none").hasSize(2);
  }

  @Test
  void aTopicThatIsTooLargeIsRefusedAndLeavesItsRoomToOthers() {
    Placement placement = over("", "", "");
    assertThatThrownBy(() -> place(placement, topic(101, 3)))
        .hasMessage("a node would hold 101 partition replicas; the limit is 100");
    assertThat(placement.opened()).isEmpty();
    assertThat(place(placement, topic(100, 3))).hasSize(3);
  }

  @Test
  void eachNumberOfReplicasHasGroupsForAllNodesToLead() {
    Placement placement =
        new Placement(carrying(1, 1, 1), nodes("", "", ""), List.of(), limits(1, 1, 50));
    for (int i = 0; i < 3; i++) {
      assertThat(joined(placement, topic(1, 1))).containsExactly(0L);
    }
    assertThat(placement.opened())
        .extracting(group -> group.getPeers(0))
        .containsExactlyInAnyOrder("1.aa", "2.aa", "3.aa");
    assertThat(place(placement, topic(6, 1))).hasSize(3);
    assertThat(placement.opened()).hasSize(3);
  }

  private static List<RaftGroupChoice> grow(Placement placement, int from, int to) {
    TopicInfo topic =
        new TopicInfo(
            1,
            "orders",
            3,
            0,
            Collections.nCopies(from, 1000L),
            StoredTopicSettings.getDefaultInstance(),
            List.of());
    return placement.grow(topic, to, false);
  }

  @Test
  void aGrowingTopicReusesItsGroupsAndGetsMoreUntilEachNodeLeadsOne() {
    Placement placement =
        new Placement(carrying(1), nodes("", "", ""), List.of(), limits(1, PER_NODE, 50));
    assertThat(grow(placement, 1, 6))
        .hasSize(3)
        .last()
        .matches(last -> last.getRaftGroup() == 1000);
    assertThat(placement.opened())
        .extracting(group -> group.getPeers(0))
        .containsExactlyInAnyOrder("2.aa", "3.aa");
  }

  @Test
  void partitionsThatComeOneByOneAreSpreadToo() {
    List<Long> groups = new ArrayList<>(List.of(1000L, 1001L, 1002L));
    for (int i = 0; i < 6; i++) {
      TopicInfo topic =
          new TopicInfo(
              1, "orders", 3, 0, groups, StoredTopicSettings.getDefaultInstance(), List.of());
      Placement placement =
          new Placement(carrying(1, 1, 1), nodes("", "", ""), List.of(), limits(1, PER_NODE, 50));
      groups.add(placement.grow(topic, groups.size() + 1, false).get(0).getRaftGroup());
    }
    for (long group : List.of(1000L, 1001L, 1002L)) {
      assertThat(Collections.frequency(groups, group)).isEqualTo(3);
    }
  }

  @Test
  void aTopicThatWouldGrowTooLargeIsRefused() {
    Placement placement =
        new Placement(carrying(1), nodes("", "", ""), List.of(), limits(1, PER_NODE, 50));
    assertThatThrownBy(() -> grow(placement, 1, 101))
        .hasMessage("a node would hold 101 partition replicas; the limit is 100");
  }

  @Test
  void emptyGroupsAreRemovedWithTheLastTopicOnlyIfThereAreTooMany() {
    MetadataImage image = carrying(3, 2, 0, 1);
    assertThat(Placement.surplus(image, Set.of(2), 4)).isEmpty();
    assertThat(Placement.surplus(image, Set.of(2), 3)).containsExactly(1001L);
    assertThat(Placement.surplus(image, Set.of(2), 1)).containsExactly(1001L, 1002L);
  }

  @Test
  void replicasAndPreferredLeadersAreSpreadEvenly() {
    Placement placement =
        new Placement(MetadataImage.EMPTY, nodes("", "", "", "", ""), List.of(), limits(1, 50, 50));
    Map<Integer, Integer> replicas = new TreeMap<>();
    Map<Integer, Integer> leaders = new TreeMap<>();

    for (int i = 0; i < 50; i++) {
      assertThat(place(placement, topic(1, 3))).containsExactly(i);
      List<String> peers = peers(placement, i);
      assertThat(peers).doesNotHaveDuplicates().hasSize(3);
      leaders.merge(NodeIdentity.nodeIdOf(peers.get(0)), 1, Integer::sum);
      peers.forEach(p -> replicas.merge(NodeIdentity.nodeIdOf(p), 1, Integer::sum));
    }

    assertThat(replicas.values()).allMatch(count -> count == 30);
    assertThat(leaders.values()).allMatch(count -> count >= 9 && count <= 11);
  }

  @Test
  void aRackIsUsedTwiceOnlyWhenNoOtherIsFree() {
    Placement placement = over("a", "a", "b", "b", "c");
    for (int i = 0; i < 20; i++) {
      List<String> racks =
          placement.hiddenTopic(3).getRaftGroups(0).getPeersList().stream()
              .map(p -> "aabbc".substring(NodeIdentity.nodeIdOf(p) - 1, NodeIdentity.nodeIdOf(p)))
              .toList();
      assertThat(racks).containsExactlyInAnyOrder("a", "b", "c");
    }
    assertThat(placement.hiddenTopic(4).getRaftGroups(0).getPeersList())
        .hasSize(4)
        .doesNotHaveDuplicates();
  }

  @Test
  void theHiddenTopicGetsOwnGroupsWithDifferentLeadersBeyondAllLimits() {
    Placement full =
        new Placement(carrying(40, 40, 40), nodes("", "", ""), List.of(), limits(1, 3, 3));
    assertThatThrownBy(() -> place(full, topic(1, 3))).hasMessageContaining("the limit is");

    var command = full.hiddenTopic(3);
    assertThat(command.getTopics(0).getOwnRaftGroups()).isTrue();
    assertThat(command.getRaftGroupsList())
        .map(group -> group.getPeers(0))
        .containsExactlyInAnyOrder("1.aa", "2.aa", "3.aa");
  }

  @Test
  void loadIsCountedInPartitions() {
    Placement placement =
        new Placement(carrying(50), nodes("", "", "", ""), List.of(), limits(1, PER_NODE, 50));
    for (int i = 0; i < 10; i++) {
      assertThat(placement.hiddenTopic(1).getRaftGroupsList())
          .flatMap(group -> group.getPeersList())
          .containsExactly("4.aa", "4.aa", "4.aa");
    }
  }

  @Test
  void nodesThatDoNotAnswerGetReplicasOnlyWhereTheOthersAreTooFewAndAreNotPreferred() {
    List<NodeInfo> nodes = nodes("a", "b", "c", "d", "e");
    Placement placement =
        new Placement(
            MetadataImage.EMPTY, nodes.subList(0, 2), nodes.subList(2, 5), limits(1, 6, 50));

    for (int i = 0; i < 10; i++) {
      assertThat(placement.hiddenTopic(2).getRaftGroups(0).getPeersList())
          .containsExactlyInAnyOrder("1.aa", "2.aa");
      assertThat(placement.hiddenTopic(3).getRaftGroups(0).getPeersList())
          .containsExactlyInAnyOrder("1.aa", "2.aa", "3.aa")
          .last()
          .isEqualTo("3.aa");
    }
  }

  @Test
  void theMajorityIsNeverPlacedOnNodesThatDoNotAnswer() {
    List<NodeInfo> nodes = nodes("", "", "", "");

    for (int replicas = 3; replicas <= 4; replicas++) {
      int wanted = replicas;
      List<NodeInfo> silent = nodes.subList(wanted - 2, 4);
      Placement placement =
          new Placement(
              MetadataImage.EMPTY, nodes.subList(0, wanted - 2), silent, limits(1, 6, 50));
      assertThatThrownBy(() -> placement.hiddenTopic(wanted).getRaftGroups(0))
          .hasMessageContaining("do not answer: " + silent.stream().map(NodeInfo::nodeId).toList());
    }
  }
}
