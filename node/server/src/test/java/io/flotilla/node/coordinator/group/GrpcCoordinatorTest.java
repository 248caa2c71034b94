package io.flotilla.node.coordinator.group;

import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_LEADER_UNKNOWN;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_MEMBER_FENCED;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.group.Groups;
import io.flotilla.node.core.metadata.AccessImage;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.ProducerImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.OpenSessionResponse;
import io.flotilla.proto.internal.v1.ReadGroupsRequest;
import io.flotilla.proto.internal.v1.SessionJoin;
import io.flotilla.proto.internal.v1.SessionPartition;
import io.flotilla.proto.state.v1.BackupState;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.CoordinatorCommand;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.JoinTokenSet;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.task.ManualTimers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a coordinator when members of a consumer group join, leave and are lost. Assignments are
 * written as partition numbers: "0 (1)" = the member has partition 0 and must release partition 1.
 * The test fakes the log and the clock.
 */
class GrpcCoordinatorTest {

  private static final int SESSION_TIMEOUT_MS = 1_500;
  private static final long OWNER = 5;

  private final Groups replica = new Groups();
  private final ManualTimers clock = new ManualTimers();
  private boolean majority = true;
  private boolean queueFull;
  private final List<ConsumerGroupCommand> proposed = new ArrayList<>();
  private int partitions = 2;
  private int recoveries;
  private GrpcCoordinator coordinator = elected();
  private Stream a = joins("a");
  private Stream b = joins("b");

  @BeforeEach
  void eachHasAPartition() {
    a.letsGo(1);
    assertThat(a.partitions).isEqualTo("0");
    assertThat(b.partitions).isEqualTo("1");
  }

  @Test
  void aNewMemberGetsAPartitionWhenItsOwnerHasReleasedIt() {
    partitions = 3;
    coordinator.refreshTopics();
    assertThat(b.partitions).isEqualTo("1 2");

    Stream c = joins("c");
    assertThat(b.partitions).isEqualTo("1 (2)");
    assertThat(c.partitions).isEmpty();

    b.letsGo(2);
    assertThat(b.partitions).isEqualTo("1");
    assertThat(c.partitions).isEqualTo("2");
  }

  @Test
  void aReleaseWithoutRoomInTheQueueEndsTheStreamSoThatItIsSentAgain() {
    queueFull = true;
    a.letsGo(0);
    assertThat(a.end).isEqualTo(ErrorReason.ERROR_REASON_THROTTLED);

    queueFull = false;
    clock.pass(SESSION_TIMEOUT_MS);
    assertThat(b.partitions).as("a has not come back").isEqualTo("0 1");
  }

  @Test
  void eachCommandNamesTheUserThatCausedIt() {
    partitions = 3;
    coordinator.refreshTopics();
    a.leaves();

    assertThat(proposed).allMatch(command -> command.getOwner() == OWNER);
    assertThat(proposed.stream().map(ConsumerGroupCommand::getCommandCase).distinct()).hasSize(4);
  }

  @Test
  void aListOfGroupsLeavesOutTheirSubscriptionsAndHistory() {
    var list = ReadGroupsRequest.newBuilder().setLimit(10).setBrief(true).build();

    assertThat(GroupSnapshots.of(coordinator, Map.of(), list))
        .singleElement()
        .satisfies(group -> assertThat(group.getState().size()).isLessThan(30));
  }

  @Test
  void aForcedRecoveryEndsEarlierMemberships() {
    recoveries = 1;
    coordinator.refreshTopics();

    assertThat(a.end).isEqualTo(ERROR_REASON_MEMBER_FENCED);
    assertThat(joins("c").partitions).isEqualTo("0 1");
  }

  @Test
  void aMemberThatLeavesGivesUpItsPartitionsAtOnce() {
    a.leaves();
    assertThat(b.partitions).isEqualTo("0 1");
    assertThat(a.end).as("its stream ends when it is out").isEqualTo(ERROR_REASON_MEMBER_FENCED);
  }

  @Test
  void aMemberWhoseStreamBreaksKeepsItsPartitionsIfItComesBackInTime() {
    a.breaks();
    clock.pass(SESSION_TIMEOUT_MS - 1);
    a = resumes("a");
    clock.pass(SESSION_TIMEOUT_MS);
    assertThat(a.partitions).isEqualTo("0");
    assertThat(b.partitions).isEqualTo("1");
  }

  @Test
  void itTellsTheBalancerWhileASessionTimeoutRuns() {
    assertThat(coordinator.awaitsMember()).isFalse();
    a.breaks();
    assertThat(coordinator.awaitsMember()).isTrue();
    clock.pass(SESSION_TIMEOUT_MS);
    assertThat(coordinator.awaitsMember()).isFalse();
  }

  @Test
  void aMemberThatDoesNotComeBackInTimeLosesItsPartitions() {
    a.breaks();
    clock.pass(SESSION_TIMEOUT_MS);
    assertThat(b.partitions).isEqualTo("0 1");
    assertThat(resumes("a").end).as("too late").isEqualTo(ERROR_REASON_MEMBER_FENCED);
  }

  @Test
  void aMemberThatComesBackBeforeItsOldStreamBreaksIsServedByTheNewOne() {
    Stream next = resumes("a");
    assertThat(a.end).isEqualTo(ERROR_REASON_MEMBER_FENCED);

    a.breaks();
    clock.pass(SESSION_TIMEOUT_MS);
    assertThat(next.partitions).isEqualTo("0");
    assertThat(b.partitions).isEqualTo("1");
  }

  @Test
  void anExpiredMemberIsRemovedWhenThereIsAMajorityAgain() {
    majority = false;
    a.breaks();
    clock.pass(SESSION_TIMEOUT_MS);
    assertThat(b.partitions).isEqualTo("1");

    majority = true;
    clock.pass(1_000);
    assertThat(b.partitions).isEqualTo("0 1");
  }

  @Test
  void aReleaseThatFailsEndsTheSessionSoThatTheNodeSendsItAgain() {
    partitions = 3;
    coordinator.refreshTopics();
    Stream c = joins("c");
    majority = false;
    b.letsGo(2);
    assertThat(b.end).isEqualTo(ERROR_REASON_LEADER_UNKNOWN);

    majority = true;
    resumes("b").letsGo(2);
    assertThat(c.partitions).isEqualTo("2");
  }

  @Test
  void aNewLeaderKnowsTheMembersAndGivesThemMoreTimeToFindIt() {
    coordinator.follow();
    assertThat(List.of(a.end, b.end)).containsOnly(ERROR_REASON_LEADER_UNKNOWN);

    coordinator = elected();
    b = resumes("b");
    assertThat(b.partitions).isEqualTo("1");
    clock.pass(SESSION_TIMEOUT_MS);
    assertThat(b.partitions).as("a may still be looking for the leader").isEqualTo("1");
    clock.pass(GrpcCoordinator.FAIL_OVER.toMillis());
    assertThat(b.partitions).isEqualTo("0 1");
  }

  @Test
  void theTopicUpdatesOfOneUserLeaveRoomForThoseOfAnother() {
    CoordinatorCommand.Builder joins = CoordinatorCommand.newBuilder();
    var member = JoinMember.newBuilder().setMemberId("m").setSessionToken("s").addTopics("t*");
    for (int i = 0; i < 1_500; i++) {
      joins.addCommands(Groups.join(member.setOwner(7)).setGroup("many-" + i));
    }
    replica.apply(joins.addCommands(Groups.join(member.setOwner(9)).setGroup("other")).build());
    List<String> waiting = new ArrayList<>();
    GrpcCoordinator slow =
        new GrpcCoordinator(
            1,
            replica.machine()::images,
            command -> {
              waiting.add(command.getGroup());
              return new CompletableFuture<>();
            },
            this::topics,
            clock::after);

    slow.lead();
    slow.refreshTopics();

    assertThat(waiting).hasSizeLessThan(1_100).contains("other").doesNotHaveDuplicates();
  }

  /** A coordinator that knows only what was replicated. */
  private GrpcCoordinator elected() {
    replica.reopen();
    GrpcCoordinator next =
        new GrpcCoordinator(
            1, replica.machine()::images, this::replicate, this::topics, clock::after);
    next.lead();
    return next;
  }

  private CompletableFuture<ConsumerGroupOutcome> replicate(ConsumerGroupCommand command) {
    proposed.add(command);
    if (queueFull) {
      return CompletableFuture.failedFuture(FlotillaException.throttled("full", Duration.ZERO));
    }
    if (!majority) {
      return CompletableFuture.failedFuture(FlotillaException.notLeader("no majority", null));
    }
    var outcomes =
        replica.apply(
            CoordinatorCommand.newBuilder()
                .setTimeUnixMs(1_000)
                .addCommands(command.toBuilder().setGenerationMin(topics().generationMin(0)))
                .build());
    coordinator.changed(Set.of(Groups.GROUP));
    return CompletableFuture.completedFuture(outcomes.get(0));
  }

  private MetadataImage topics() {
    return topics(partitions, recoveries);
  }

  static MetadataImage topics(int partitions, int recoveries) {
    return topics(1, partitions, recoveries);
  }

  /** Topics t1, t2 and so on. */
  static MetadataImage topics(int count, int partitions, int recoveries) {
    List<Long> raftGroups = Collections.nCopies(partitions, 1_000L);
    TreeMap<String, TopicInfo> byName = new TreeMap<>();
    Map<Integer, TopicInfo> byId = new TreeMap<>();
    for (int id = 1; id <= count; id++) {
      var settings = StoredTopicSettings.getDefaultInstance();
      TopicInfo topic = new TopicInfo(id, "t" + id, 1, 0, raftGroups, settings, List.of());
      byName.put(topic.name(), topic);
      byId.put(id, topic);
    }
    return new MetadataImage(
        1,
        new TreeMap<>(),
        byName,
        byId,
        new TreeMap<>(),
        count + 1,
        1_001,
        Set.of(),
        1,
        JoinTokenSet.getDefaultInstance(),
        AccessImage.EMPTY,
        null,
        recoveries,
        0,
        List.of(),
        ProducerImage.EMPTY,
        BackupState.getDefaultInstance());
  }

  private Stream joins(String member) {
    return new Stream(member, true);
  }

  private Stream resumes(String member) {
    return new Stream(member, false);
  }

  /** A member's stream to the coordinator. */
  private final class Stream implements MemberLink {

    private final Session session;
    private String partitions = "";
    private @Nullable ErrorReason end;

    Stream(String member, boolean fresh) {
      JoinMember join =
          JoinMember.newBuilder()
              .setSessionToken("the token of " + member)
              .setSessionTimeoutMs(SESSION_TIMEOUT_MS)
              .setOwner(OWNER)
              .addTopics("t1")
              .build();
      session =
          coordinator.open(
              SessionJoin.newBuilder()
                  .setGroup(Groups.GROUP)
                  .setMember(join.toByteString())
                  .setFresh(fresh)
                  .build(),
              this);
    }

    @Override
    public void send(OpenSessionResponse news) {
      if (news.hasAssignment()) {
        List<String> told = new ArrayList<>();
        for (SessionPartition one : news.getAssignment().getPartitionsList()) {
          int number = PartitionId.of(one.getPartitionId()).partition();
          told.add(one.getRevoking() ? "(" + number + ")" : "" + number);
        }
        partitions = String.join(" ", told);
      }
    }

    @Override
    public void end(FlotillaException why) {
      end = why.reason();
    }

    void letsGo(int partition) {
      coordinator.release(session, List.of(new PartitionId(1, partition).toLong()));
    }

    void leaves() {
      coordinator.leave(session);
    }

    void breaks() {
      coordinator.closed(session);
    }
  }
}
