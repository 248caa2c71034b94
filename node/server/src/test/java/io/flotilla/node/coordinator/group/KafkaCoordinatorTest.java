package io.flotilla.node.coordinator.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.coordinator.CoordinatorNode;
import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.core.group.GroupLimits;
import io.flotilla.node.core.group.Groups;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.KafkaOffsets;
import io.flotilla.proto.internal.v1.KafkaSync;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.KafkaMember;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.OpenGroup;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Kafka clients of both group protocols at their coordinator. */
class KafkaCoordinatorTest extends CoordinatorFixture {
  private static final int SESSION_MS = 3_000;
  private static final int REBALANCE_MS = 10_000;
  private static final long P0 = new PartitionId(1, 0).toLong();
  private static final long P1 = new PartitionId(1, 1).toLong();

  private CompletableFuture<KafkaCallResponse> call(KafkaCallRequest.Builder request) {
    return node.groups.call(request.setGroup(Groups.GROUP).build());
  }

  private static KafkaCallRequest.Builder from(String id, int generation) {
    return KafkaCallRequest.newBuilder().setMemberId(id).setGeneration(generation);
  }

  private void topics(int count) {
    metadata = CoordinatorNode.topics(count, 2, 0);
  }

  private KafkaCallResponse beat(KafkaCallRequest.Builder request, Long... owned) {
    return beat("t1", request, owned);
  }

  private KafkaCallResponse beat(String topic, KafkaCallRequest.Builder request, Long... owned) {
    var beat = request.getConsumerHeartbeatBuilder().addNames(topic).addTopics(topic);
    beat.setRebalanceTimeoutMs(REBALANCE_MS).setListsOwned(true).addAllOwned(List.of(owned));
    return call(request).join();
  }

  private List<Long> commit(String id, int epoch) {
    var both = KafkaOffsets.newBuilder().addPartitionIds(P0).addPartitionIds(P1);
    return call(from(id, epoch).setCommit(both)).join().getGenerationsList();
  }

  @Test
  void aPartitionMovesWhenItsOwnerNoLongerListsItAndTheNextFetchFencesThatOwner() {
    assertThat(beat(from("a", 0)).getAssignedList()).containsExactly(P0, P1);
    assertThat(beat(from("b", 0)).getAssignedList()).isEmpty();
    assertThat(beat(from("a", 1), P0, P1).getAssignedList()).containsExactly(P0);
    long old = commit("a", 2).get(1);

    beat(from("a", 2), P0);

    assertThat(beat(from("b", 2)).getAssignedList()).containsExactly(P1);
    assertThat(commit("a", 2)).containsExactly(old, 0L);
    var fetch =
        from("", 0).setFetch(KafkaOffsets.newBuilder().addPartitionIds(P0).addPartitionIds(P1));
    assertThat(call(fetch).join().getGenerationsList()).containsExactly(old, old + 1);
  }

  @Test
  void aMemberThatKeepsARevokedPartitionIsRemovedAfterItsRebalanceTimeout() {
    beat(from("a", 0));
    beat(from("b", 0));
    beat(from("a", 1), P0, P1);

    pass(REBALANCE_MS + 200);

    assertThat(beat(from("b", 2)).getAssignedList()).containsExactly(P0, P1);
    assertThatThrownBy(() -> beat(from("a", 2))).hasMessageContaining("no such member");
  }

  @Test
  void aGroupWithoutACommitGoesOnFromItsFirstSubscription() {
    onlyTopic(1);
    var fetch = from("", 0).setFetch(KafkaOffsets.newBuilder().addPartitionIds(P0));
    beat(from("a", 0));
    long sinceMs = call(fetch).join().getTopics(0).getSinceUnixMs();

    pass(46_000);

    assertThat(beat(from("b", 0)).getAssignedList()).containsExactly(P0, P1);
    assertThat(call(fetch).join().getTopics(0).getSinceUnixMs()).isEqualTo(sinceMs);
  }

  @Test
  void aGroupHasBegunBeforeADeadMembersPartitionsMove() {
    onlyTopic(1);
    var fetch = from("", 0).setFetch(KafkaOffsets.newBuilder().addPartitionIds(P0));
    beat(from("a", 0));
    long sinceMs = call(fetch).join().getTopics(0).getSinceUnixMs();

    pass(5_000);
    assertThat(call(fetch).join().getBeginningUnixMs()).isLessThanOrEqualTo(sinceMs);
    pass(5_000);
    assertThat(call(fetch).join().getBeginningUnixMs()).isGreaterThan(sinceMs);
  }

  /** A heartbeat of a client that has seen no error, and whose partitions have not changed. */
  private KafkaCallResponse briefBeat(String id, int epoch) {
    KafkaCallRequest.Builder request = from(id, epoch);
    request.getConsumerHeartbeatBuilder().addNames("t1").addTopics("t1");
    return call(request).join();
  }

  @Test
  void aNewCoordinatorAsksAMemberWhetherItEverHeardOfARevokedPartition() {
    beat(from("a", 0));
    beat(from("b", 0));
    beat(from("a", 1), P0);
    beat(from("b", -1)); // Now a owns both, and does not know it yet.
    failOver();
    assertThat(beat(from("c", 0)).getAssignedList()).isEmpty();

    // Its assignment is the same as before, so it would never acknowledge it.
    assertThatThrownBy(() -> briefBeat("a", 2))
        .cause()
        .matches(why -> KafkaRefusal.NOT_COORDINATOR.isIn(GroupShard.rejection(why)));
    assertThat(beat(from("a", 2), P0).getAssignedList()).containsExactly(P0);

    assertThat(briefBeat("c", 4).getAssignedList()).containsExactly(P1);
  }

  @Test
  void aNewCoordinatorTellsTheBalancerOfASilentMemberUntilItExpires() {
    beat(from("a", 0).setNodeId(1));
    beat(from("b", 0).setNodeId(1));
    beat(from("a", 1).setNodeId(1), P0);
    assertThat(balancerWaits()).isFalse();

    failOver();

    for (int passed = 0; passed <= ConsumerProtocolGroup.SESSION_TIMEOUT_MS; passed += 5_000) {
      beat(from("a", 2).setNodeId(1), P0);
      assertThat(balancerWaits()).as("after %d ms", passed).isTrue();
      pass(5_000);
    }
    assertThat(stored().members()).containsOnlyKeys("a");
    assertThat(balancerWaits()).isFalse();
  }

  private boolean balancerWaits() {
    node.groups.awaitsMember(CoordinatorNode.RAFT_GROUP); // The next call has its answer.
    return node.groups.awaitsMember(CoordinatorNode.RAFT_GROUP);
  }

  /** A node repeats a forwarded heartbeat whose response is lost, and the client sees no error. */
  @Test
  void anAssignmentIsRepeatedUntilItsMemberListsIt() {
    beat(from("a", 0));
    beat(from("b", 0));
    beat(from("a", 1), P0);

    assertThat(briefBeat("b", 2).getAssignedList()).containsExactly(P1);
    assertThat(briefBeat("b", 2).getAssignedList()).containsExactly(P1);

    beat(from("b", 2), P1);
    assertThat(briefBeat("b", 2).getListsAssigned()).isFalse();
  }

  @Test
  void aPartitionWaitsForItsOwnerEvenIfItsTopicHadNoSubscriber() {
    beat(from("a", 0));
    assertThat(beat("t2", from("a", 1), P0, P1).getAssignedList()).isEmpty();

    assertThat(beat(from("b", 0)).getAssignedList()).isEmpty();

    beat("t2", from("a", 2), P1);
    assertThat(beat(from("b", 3)).getAssignedList()).containsExactly(P0);
  }

  /** The topics of a member whose regular expression matches all. It releases what it must. */
  private List<String> matchAll(String id, int epoch) {
    KafkaCallRequest.Builder request = from(id, epoch);
    var beat = request.getConsumerHeartbeatBuilder().setRegex("t.*").setListsOwned(true);
    beat.addAllTopics(metadata.topics().keySet());
    call(request).join();
    return Objects.requireNonNull(stored().members().get(id)).getTopicsList();
  }

  private GroupImage stored() {
    return Objects.requireNonNull(shard().image(Groups.GROUP));
  }

  @Test
  void membersKeepTheirTopicsWhenARegularExpressionComesToMatchTooMany() {
    topics(GroupLimits.TOPICS_MAX + 1);
    assertThatThrownBy(() -> matchAll("a", 0)).as("a new group").hasMessageContaining("501 topics");
    topics(GroupLimits.TOPICS_MAX - 1);
    List<String> before = matchAll("a", 0);

    topics(GroupLimits.TOPICS_MAX + 1);

    List<String> kept = matchAll("a", 1);
    assertThat(kept).hasSize(GroupLimits.TOPICS_MAX).containsAll(before);
    beat(from("a", -1));
    assertThat(matchAll("b", 0)).as("after a restart").isEqualTo(kept);
    assertThat(matchAll("c", 0)).as("a second member").isEqualTo(kept);

    var denied = from("d", beat("t502", from("d", 0)).getGroup().getGeneration());
    denied.getConsumerHeartbeatBuilder().addDeniedTopics("t502");
    topics(GroupLimits.TOPICS_MAX + 2);
    assertThat(beat("t502", denied).getMemberId()).as("the log refuses the change").isEqualTo("d");
  }

  /** Metadata of the newest level with one topic, whose Raft group was recovered at these times. */
  private void onlyTopic(int id, Long... recoveryTimes) {
    MetadataImage old = metadata;
    var topic =
        new TopicInfo(
            id,
            "t1",
            1,
            0,
            List.of(1_000L, 1_000L),
            StoredTopicSettings.getDefaultInstance(),
            List.of());
    var raftGroup =
        new RaftGroupInfo(
            1_000,
            List.of(),
            List.of(),
            List.of(),
            1,
            1,
            false,
            recoveryTimes.length,
            false,
            List.of(),
            0);
    metadata =
        new MetadataImage(
            old.revision() + 1,
            old.nodes(),
            new TreeMap<>(Map.of("t1", topic)),
            Map.of(id, topic),
            new TreeMap<>(Map.of(1_000L, raftGroup)),
            id + 1,
            old.nextGroup(),
            old.removed(),
            FeatureLevel.newest(),
            old.joinTokens(),
            old.access(),
            old.hiddenTopic(),
            0,
            0,
            List.of(recoveryTimes),
            0,
            old.producers(),
            old.backup(),
            old.settings());
    node.groups.metadataChanged();
    pass(1_100);
  }

  @Test
  void aMemberGetsARecreatedTopicOnlyAfterItHasGivenUpTheOldOne() {
    onlyTopic(1);
    beat(from("a", 0));
    onlyTopic(2);
    long next = new PartitionId(2, 0).toLong();

    var commit = from("a", 1).setCommit(KafkaOffsets.newBuilder().addPartitionIds(next));
    assertThat(call(commit).join().getGenerationsList()).containsExactly(0L);
    assertThat(beat(from("a", 1), P0, P1).getAssignedList()).isEmpty();
    assertThat(beat(from("a", 2)).getAssignedList()).contains(next);
  }

  @Test
  void aMemberIsRemovedWhenItsPartitionWasRecovered() {
    onlyTopic(1);
    beat(from("a", 0));
    pass(1_000);
    onlyTopic(1, shard().context.time().unixMs());

    assertThatThrownBy(() -> commit("a", 1)).hasMessageContaining("no such member");
    int epoch = beat(from("a", 0)).getGroup().getGeneration();
    assertThat(commit("a", epoch)).doesNotContain(0L);
  }

  @Test
  void aPartitionThatWasOfflineIsReadFromItsStart() {
    onlyTopic(1);
    node.outageMs.put(P1, 60_000L);
    assertThat(beat(from("a", 0)).getAssignedList()).containsExactly(P0);

    var fetch = from("", 0).setFetch(KafkaOffsets.newBuilder().addPartitionIds(P1));
    assertThat(call(fetch).join().getTopics(0).getWithheldList()).containsExactly(1);
  }

  @Test
  void anInstanceIdIsFreeWhenItsMemberHasPaused() {
    beat(from("a", 0).setInstanceId("i"));
    assertThatThrownBy(() -> beat(from("b", 0).setInstanceId("i")))
        .hasMessageContaining("still has");
    assertThatThrownBy(() -> beat(from("a", 9))).hasMessageContaining("never had");

    beat(from("a", -2).setInstanceId("i"));

    assertThat(beat(from("b", 0).setInstanceId("i")).getAssignedList()).containsExactly(P0, P1);
  }

  @Test
  void anotherUserCannotJoinWithTheIdOfAMember() {
    beat(from("a", 0).setOwner(1));

    assertThatThrownBy(() -> beat(from("a", 0).setOwner(3))).hasMessageContaining("another user");
    assertThatThrownBy(() -> beat(from("a", -1).setOwner(3)))
        .hasMessageContaining("no such member");
  }

  @Test
  void aGrpcClientJoinsOnlyWhenTheKafkaClientsHaveLeft() {
    var member = JoinMember.newBuilder().setMemberId("m").setSessionToken("s").addTopics("t1");
    beat(from("a", 0));

    assertThatThrownBy(node.groups.propose(Groups.join(member).build())::join)
        .hasMessageContaining("stop them all");
    beat(from("a", -1));
    node.groups.propose(Groups.join(member).build()).join();

    assertThatThrownBy(() -> beat(from("a", 0))).hasMessageContaining("use another protocol");
    member.setMemberId("k").setSessionToken("none").setKafka(KafkaMember.getDefaultInstance());
    assertThatThrownBy(node.groups.propose(Groups.join(member).build())::join)
        .as("a join that was already on its way")
        .hasMessageContaining("are gRPC clients");
  }

  @Test
  void aResetKeepsTheListOfTopicsCompleteUnlikeACommitWithoutAMember() {
    var fetch = from("", 0).setFetch(KafkaOffsets.getDefaultInstance());
    var open = ConsumerGroupCommand.newBuilder().setGroup(Groups.GROUP);
    List<Boolean> complete = new ArrayList<>();

    for (boolean reset : List.of(true, true, false, true)) {
      node.groups.propose(open.setOpen(OpenGroup.newBuilder().setForReset(reset)).build()).join();
      complete.add(call(fetch).join().getListsAllTopics());
    }

    assertThat(complete).containsExactly(true, true, false, false);
  }

  @Test
  void aGroupThatARecoveryLostHasTheOffsetsThatThePartitionsHave() {
    metadata = CoordinatorNode.topics(1, 2, 1);

    KafkaCallResponse known = call(from("", 0).setFetch(KafkaOffsets.getDefaultInstance())).join();

    assertThat(known.getBornGeneration()).isOne();
    assertThat(known.getListsAllTopics()).isFalse();
    assertThat(commit("", -1)).allMatch(generation -> generation >= metadata.generationMin(0));
  }

  private static KafkaCallRequest.Builder joining(
      KafkaCallRequest.Builder request, String protocol) {
    var member = request.getJoinBuilder().setProtocolType("any").getMemberBuilder();
    member
        .setSessionTimeoutMs(SESSION_MS)
        .getKafkaBuilder()
        .setRebalanceTimeoutMs(REBALANCE_MS)
        .addProtocolsBuilder()
        .setName(protocol);
    return request;
  }

  private String askForId(long owner, String protocol) {
    KafkaCallRequest.Builder request = joining(from("", -1).setOwner(owner), protocol);
    request.getJoinBuilder().setIdRequired(true);
    return call(request).join().getMemberId();
  }

  @Test
  void aUserThatAsksForManyIdsLosesOnlyItsOwn() {
    String victors = askForId(9, "p");
    String mallorys = askForId(7, "p");
    for (int i = 0; i < KafkaCoordinator.OFFERED_IDS_MAX; i++) {
      askForId(7, "p");
    }

    var lost = call(joining(from(mallorys, -1).setOwner(7), "p"));
    var kept = call(joining(from(victors, -1).setOwner(9), "p"));
    pass(ClassicGroup.GATHER_MS + 100);

    assertThatThrownBy(lost::join).hasMessageContaining("no such member");
    assertThat(kept.join().getMemberId()).isEqualTo(victors);
  }

  @Test
  void aMemberWithAnotherProtocolGetsNoId() {
    run(List.of(new Classic("")), 1_000);

    assertThatThrownBy(() -> askForId(0, "other")).hasMessageContaining("no protocol");
  }

  /** The next coordinator would fence the new id, which is fatal for the client. */
  @Test
  void aStaticMemberGetsItsNewIdOnlyWhenTheOldOneIsRemoved() {
    run(List.of(new Classic("i")), 1_000);
    majority = false;

    var restarted = call(joining(from("", -1).setInstanceId("i"), "another"));
    pass(1_000);

    assertThat(restarted).isNotDone();
    majority = true;
    pass(1_000);
    assertThat(restarted).isCompleted();
    assertThat(stored().members()).isEmpty();
  }

  @Test
  void assignmentsAreDroppedWithTheirRound() {
    Classic leader = new Classic("");
    run(List.of(leader), 1_000);
    var joined = leader.join();
    pass(100);
    var sync = from(leader.id, joined.join().getGroup().getGeneration());
    sync.getSyncBuilder()
        .addAssignmentsBuilder()
        .setMemberId(leader.id)
        .addTopicsBuilder()
        .setTopic("t1")
        .addAllPartitions(List.of(0, 0, 1, 9));
    LiveGroup live = Objects.requireNonNull(shard().kafka.groups().get(Groups.GROUP));
    var unstored = new GroupImage(ConsumerGroupState.getDefaultInstance(), new TreeMap<>(), false);

    var synced = call(sync);
    assertThat(live.describe(unstored).members().values())
        .map(MemberState::getTargetCount)
        .containsExactly(2);
    assertThat(new Classic("").join()).isNotDone();

    assertThat(synced).isCompletedExceptionally();
    assertThat(live.describe(unstored).members().values())
        .map(MemberState::getTargetCount)
        .containsOnly(0);
  }

  /** Behaves like Kafka's consumer: one step for each call. */
  private final class Classic {
    final String instance;
    String id = "";
    int generation = -1;
    boolean stable;
    boolean syncing;
    @Nullable CompletableFuture<KafkaCallResponse> waiting;

    Classic(String instance) {
      this.instance = instance;
    }

    KafkaCallRequest.Builder request() {
      return from(id, generation).setInstanceId(instance);
    }

    void step() {
      CompletableFuture<KafkaCallResponse> last = waiting;
      if (last == null) {
        waiting = stable ? call(request().setHeartbeat(true)) : join();
      } else if (last.isDone()) {
        waiting = null;
        var unused = last.handle(this::answered).join();
      }
    }

    CompletableFuture<KafkaCallResponse> join() {
      syncing = false;
      return call(joining(request(), "p"));
    }

    boolean answered(KafkaCallResponse response, @Nullable Throwable fault) {
      if (fault != null) {
        assertThat(KafkaRefusal.nameIn(GroupShard.rejection(fault)))
            .isEqualTo("REBALANCE_IN_PROGRESS");
        stable = false;
      } else if (!stable && !syncing) {
        id = response.getMemberId();
        generation = response.getGroup().getGeneration();
        syncing = true;
        waiting = call(request().setSync(KafkaSync.getDefaultInstance()));
      } else {
        stable = true;
      }
      return stable;
    }
  }

  private void run(List<Classic> members, long ms) {
    for (long spent = 0; spent < ms; spent += 100) {
      members.forEach(Classic::step);
      pass(100);
    }
  }

  /** No living member may get another error than REBALANCE_IN_PROGRESS. */
  @Test
  void classicMembersThatStartDieAndLeaveAtRandomBecomeStableEachTime() {
    Random random = new Random(1);
    List<Classic> members = new ArrayList<>(List.of(new Classic("")));
    for (int round = 0; round < 100; round++) {
      for (int change = 0; change < 4; change++) {
        if (members.size() < 2 || (members.size() < 10 && random.nextBoolean())) {
          members.add(new Classic(random.nextBoolean() ? "" : "i" + round + "-" + change));
        } else {
          Classic gone = members.remove(random.nextInt(members.size()));
          if (random.nextBoolean()) {
            var unused = call(gone.request().setLeave(true));
          }
        }
        run(members, random.nextInt(6) * 100L);
      }
      run(members, REBALANCE_MS);

      GroupImage stored = stored();
      int generation = stored.state().getKafka().getGeneration();
      assertThat(members).allMatch(one -> one.stable && one.generation == generation);
      assertThat(stored.members().keySet())
          .containsExactlyInAnyOrderElementsOf(members.stream().map(one -> one.id).toList());
      assertThat(shard().joining.used()).isZero();
      if (round % 10 == 0) {
        failOver();
        run(members, REBALANCE_MS);
        assertThat(members)
            .as("after a failover")
            .allMatch(one -> one.stable && one.generation == generation);
      }
    }
  }
}
