package io.flotilla.node.coordinator.group;

import static io.flotilla.node.coordinator.group.LiveGroup.rebalancing;

import com.google.common.collect.Lists;
import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.node.model.MemberRows;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.KafkaAssignment;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.KafkaJoin;
import io.flotilla.proto.internal.v1.KafkaSync;
import io.flotilla.proto.state.v1.KafkaGroup;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group of Kafka's classic protocol. A rebalance has two phases: all members join, and then their
 * leader sends the assignments. Only its result is stored, before any member learns it. So a new
 * coordinator goes on from the last round.
 *
 * <p>Requests change the members here. {@link #advance} then makes the stored group follow, with
 * one write in flight. Confined to flotilla-coordinator.
 */
final class ClassicGroup implements LiveGroup {
  private static final Logger LOG = LoggerFactory.getLogger(ClassicGroup.class);

  /** Members often start together, so a round waits this long after a new one. */
  static final long GATHER_MS = 200;

  /** The clients' own assignors. Their members take any list of partitions. */
  private static final Set<String> STANDARD =
      Set.of("range", "roundrobin", "sticky", "cooperative-sticky", "RoundRobinAssigner");

  private static final long CHECK_WITHHELD_MS = 1_000;

  private enum Phase {
    STABLE,
    PREPARING,
    COMPLETING
  }

  private final String name;
  private final GroupShard shard;
  private final Runnable wake;
  private final ClassicMembers members = new ClassicMembers();
  private final KafkaGroup.Builder round = KafkaGroup.newBuilder().setClassic(true);
  private final ClassicWrites writes;

  private Phase phase = Phase.STABLE;
  private long phaseMs; // when it began
  private long gatherEndMs = Long.MIN_VALUE;
  private boolean assigned; // The leader has sent this round's assignments.
  private boolean roundDue;
  private boolean withholdsMore; // than the round before
  private boolean joinsOverdue; // The rebalance waits for no more joins.

  /**
   * @param wake has {@link #advance} called soon
   */
  ClassicGroup(String name, GroupShard shard, Runnable wake) {
    this.name = name;
    this.shard = shard;
    this.wake = wake;
    this.writes = new ClassicWrites(name, shard, wake);
    GroupImage image = shard.image(name);
    if (image != null) {
      round.mergeFrom(image.state().getKafka()).clearRebalanceDue();
      image.members().forEach((id, row) -> members.byId.put(id, new ClassicMember(shard, row)));
      members.all().forEach(member -> member.stored = true);
      if (image.isRebalancing()) {
        prepare();
      }
    }
  }

  @Override
  public CompletableFuture<KafkaCallResponse> join(
      KafkaCallRequest request, @Nullable String newId) {
    KafkaJoin join = request.getJoin();
    ClassicMember before = newId == null ? sender(request) : members.ofInstance(request);
    ClassicMember member = ClassicMember.joining(shard, request, newId, before);
    boolean sameType = join.getProtocolType().equals(round.getProtocolType());
    members.requireFit(member, before, sameType);
    if (before != null && newId == null && sameType && isRepeated(before, member)) {
      before.heardAt(request.getNodeId());
      return CompletableFuture.completedFuture(members.joined(before, round.build()));
    }
    member.charge();
    member.heardAt(request.getNodeId());
    CompletableFuture<KafkaCallResponse> response = new CompletableFuture<>();
    member.joining = response;
    round.setProtocolType(join.getProtocolType());
    if (before == null) {
      gatherEndMs = shard.nowMs() + GATHER_MS;
    } else {
      drop(before, newId == null ? rebalancing() : ClassicMembers.fenced());
      member.stored = newId == null && before.stored;
    }
    members.byId.put(member.id(), member);
    if (before != null && newId != null && sameType && isOnlyRestarted(before, member)) {
      return restart(before, member, response, join.getMaySkipAssignment());
    }
    prepare();
    return response;
  }

  /** Throws unless a new member could join now. */
  void requireFit(KafkaCallRequest request) {
    boolean sameType = request.getJoin().getProtocolType().equals(round.getProtocolType());
    members.requireFit(ClassicMember.joining(shard, request, "", null), null, sameType);
  }

  /** Whether the member only missed its answer. A leader joins again to assign anew. */
  private boolean isRepeated(ClassicMember before, ClassicMember member) {
    return before.protocols().equals(member.protocols())
        && (phase == Phase.COMPLETING || (phase == Phase.STABLE && !leads(before)));
  }

  private boolean isOnlyRestarted(ClassicMember before, ClassicMember member) {
    return phase == Phase.STABLE
        && before.row.getTopicsList().equals(member.row.getTopicsList())
        && members.vote().equals(round.getProtocol());
  }

  /** A static member gets its assignment back without a rebalance, once its new id is stored. */
  private CompletableFuture<KafkaCallResponse> restart(
      ClassicMember before,
      ClassicMember member,
      CompletableFuture<KafkaCallResponse> response,
      boolean maySkip) {
    member.inherit(before);
    roundDue = true;
    if (!leads(before)) {
      return response;
    }
    round.setLeaderId(member.id());
    int generation = round.getGeneration();
    return response.thenApply(
        joined ->
            joined.getGroup().getGeneration() == generation
                ? ClassicMembers.withoutAssigning(joined, before.id(), maySkip)
                : joined);
  }

  private boolean leads(ClassicMember member) {
    return member.id().equals(round.getLeaderId());
  }

  @Override
  public CompletableFuture<KafkaCallResponse> sync(KafkaCallRequest request) {
    ClassicMember member = current(request);
    requireNot(Phase.PREPARING);
    KafkaSync sync = request.getSync();
    if (!List.of("", round.getProtocolType()).contains(sync.getProtocolType())
        || !List.of("", round.getProtocol()).contains(sync.getProtocol())) {
      throw KafkaRefusal.INCONSISTENT_GROUP_PROTOCOL.because("the group chose another protocol");
    }
    if (phase == Phase.STABLE) {
      return CompletableFuture.completedFuture(member.synced(round.build()));
    }
    member.refuse(rebalancing());
    CompletableFuture<KafkaCallResponse> response = new CompletableFuture<>();
    member.syncing = response;
    // Assignments are charged as part of the waiting request, until they are proposed.
    if (leads(member) && (!assigned || roundDue)) {
      assign(sync.getAssignmentsList());
      assigned = true;
      roundDue = true;
    }
    return response;
  }

  private void assign(List<KafkaAssignment> assignments) {
    members.assign(assignments);
    boolean standard = STANDARD.contains(round.getProtocol());
    round.setConvertible(
        members.all().stream().noneMatch(one -> one.row.getKafka().getOpaque())
            && (standard || assignments.stream().allMatch(KafkaAssignment::getPlain)));
    List<Long> offline =
        !mayWithhold()
            ? List.of()
            : members.all().stream()
                .flatMap(one -> MemberRows.target(one.row).stream())
                .filter(shard::isOffline)
                .map(PartitionId::toLong)
                .toList();
    withholdsMore = !Set.copyOf(round.getWithheldList()).containsAll(offline);
    round.clearWithheld().addAllWithheld(offline);
  }

  private boolean mayWithhold() {
    return round.getConvertible() && STANDARD.contains(round.getProtocol());
  }

  @Override
  public void withhold(MemberState row, List<PartitionId> offline) {
    if (phase == Phase.STABLE
        && mayWithhold()
        && !Set.copyOf(round.getWithheldList())
            .containsAll(Lists.transform(offline, PartitionId::toLong))) {
      prepare();
      wake.run();
    }
  }

  /** Ends this round, because a member of the consumer protocol joins. Throws if it cannot. */
  void convert() {
    GroupImage image = shard.image(name);
    if (image == null || image.members().isEmpty() || !writes.isIdle()) {
      throw KafkaRefusal.COORDINATOR_LOAD_IN_PROGRESS.because(
          "classic members are joining or leaving");
    }
    if (!image.state().getKafka().getConvertible()) {
      throw LiveGroup.otherProtocol(name);
    }
    abandon(LiveGroup.changingProtocol());
  }

  @Override
  public void heartbeat(KafkaCallRequest request) {
    current(request);
    requireNot(Phase.PREPARING);
  }

  /** Members commit before they join again, so that is allowed while a rebalance is prepared. */
  @Override
  public List<Long> commit(KafkaCallRequest request, GroupImage stored) {
    current(request);
    requireNot(Phase.COMPLETING);
    // A member that gives up an offline partition would retry, and hold up the rebalance.
    boolean revoking = mayWithhold() && (phase == Phase.PREPARING || withholdsMore);
    return request.getCommit().getPartitionIdsList().stream()
        .map(
            id ->
                revoking && shard.isOffline(PartitionId.of(id))
                    ? 0
                    : stored.state().getGeneration())
        .toList();
  }

  CompletableFuture<KafkaCallResponse> leave(KafkaCallRequest request) {
    ClassicMember member = members.leaving(request);
    remove(member);
    return writes.left(member.id());
  }

  private ClassicMember sender(KafkaCallRequest request) {
    ClassicMember member = members.sender(request);
    if (member.stored && !shard.members(name).containsKey(member.id())) {
      throw LiveGroup.unknownMember();
    }
    return member;
  }

  /** The sender, if it has the present generation. Extends its session. */
  private ClassicMember current(KafkaCallRequest request) {
    ClassicMember member = sender(request);
    if (request.getGeneration() == GroupImage.nextGeneration(round.build())) {
      // The previous coordinator began this round. An error would cost the member its partitions.
      member.heardAt(request.getNodeId());
      prepare();
      wake.run();
      throw rebalancing();
    }
    if (request.getGeneration() != round.getGeneration()) {
      throw KafkaRefusal.ILLEGAL_GENERATION.because("the generation is " + round.getGeneration());
    }
    member.heardAt(request.getNodeId());
    return member;
  }

  private void requireNot(Phase refused) {
    if (phase == refused) {
      throw rebalancing();
    }
  }

  /** Begins a rebalance, unless one is being prepared. */
  private void prepare() {
    if (phase != Phase.PREPARING) {
      phase = Phase.PREPARING;
      phaseMs = shard.nowMs();
      joinsOverdue = false;
      members.assign(List.of()); // If their round was not stored, nobody is charged for them.
      assigned = false;
      roundDue = false;
      members.all().stream()
          .filter(one -> one.syncing != null)
          .forEach(one -> one.refuse(rebalancing()));
    }
  }

  private void drop(ClassicMember member, FlotillaException why) {
    members.byId.remove(member.id());
    member.release();
    member.refuse(why);
  }

  void remove(String memberId) {
    ClassicMember member = members.byId.get(memberId);
    if (member != null) {
      remove(member);
    }
  }

  private void remove(ClassicMember member) {
    drop(member, LiveGroup.unknownMember());
    prepare();
  }

  @Override
  public long advance() {
    GroupImage image = shard.image(name);
    if (image != null && !image.members().isEmpty() && !image.state().getKafka().getClassic()) {
      abandon(LiveGroup.changingProtocol()); // Others were first.
      return Long.MAX_VALUE;
    }
    if (phase == Phase.STABLE
        && !round.getWithheldList().stream().map(PartitionId::of).allMatch(shard::isOffline)) {
      prepare();
    }
    long now = shard.nowMs();
    boolean late = phase != Phase.STABLE && now >= phaseMs + members.rebalanceTimeoutMs();
    Map<String, MemberState> stored = shard.members(name);
    List<ClassicMember> gone = new ArrayList<>();
    for (ClassicMember one : members.all()) {
      if (one.expiresMs() <= now || (late && isAwaited(one))) {
        LOG.info("member expires consumerGroup={} member={}", name, one.id());
        gone.add(one);
      } else if (one.stored && !stored.containsKey(one.id())) {
        gone.add(one);
      }
      one.stored = stored.containsKey(one.id());
    }
    joinsOverdue = phase == Phase.PREPARING && (late || joinsOverdue);
    gone.forEach(this::remove);
    phaseMs = late ? now : phaseMs;
    if (phase == Phase.PREPARING) {
      completeJoins(joinsOverdue, now);
    }
    if (!writes.inFlight && roundDue) {
      storeRound();
    } else if (!writes.inFlight) {
      writes.retain(members.byId.keySet());
    }
    return nextMs(now);
  }

  /** A static member stays in the group until its session ends. */
  private boolean isAwaited(ClassicMember member) {
    return phase == Phase.PREPARING
        ? member.joining == null && !member.isStatic()
        : member.syncing == null && !assigned;
  }

  private void completeJoins(boolean late, long now) {
    List<ClassicMember> joined = members.all().stream().filter(one -> one.joining != null).toList();
    if (members.byId.isEmpty()) {
      phase = Phase.STABLE;
    } else if (!joined.isEmpty()
        // The next coordinator would fence a static member's new id, if its old one were stored.
        && (joined.stream().noneMatch(ClassicMember::isStatic)
            || writes.hasOnly(members.byId.keySet()))
        && (late || (joined.size() == members.byId.size() && now >= gatherEndMs))) {
      phase = Phase.COMPLETING;
      phaseMs = now;
      round.setGeneration(GroupImage.nextGeneration(round.build())).setProtocol(members.vote());
      if (joined.stream().noneMatch(this::leads)) {
        round.setLeaderId(joined.get(0).id());
      }
      joined.forEach(one -> one.answer(members.joined(one, round.build())));
    }
  }

  private long nextMs(long now) {
    long phaseEnd = phase == Phase.STABLE ? now : phaseMs + members.rebalanceTimeoutMs();
    long checkMs = round.getWithheldCount() == 0 ? now : now + CHECK_WITHHELD_MS;
    return LongStream.concat(
            members.all().stream().mapToLong(ClassicMember::expiresMs),
            LongStream.of(phaseEnd, checkMs, gatherEndMs, writes.retryMs))
        .filter(ms -> ms > now)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private void storeRound() {
    roundDue = false;
    List<ClassicMember> included = members.all();
    KafkaGroup group = round.build();
    long owner = Objects.requireNonNull(members.byId.get(group.getLeaderId())).row.getOwner();
    writes.await(
        shard
            .propose(name, owner, members.round(group, shard.metadata()))
            .whenComplete(
                (done, fault) -> {
                  if (phase != Phase.PREPARING && round.getGeneration() == group.getGeneration()) {
                    roundStored(included, fault);
                  }
                }));
  }

  private void roundStored(List<ClassicMember> included, @Nullable Throwable fault) {
    if (fault == null) {
      phase = Phase.STABLE;
      for (ClassicMember one : included) {
        one.release();
        one.row = shard.members(name).getOrDefault(one.id(), one.row);
        one.answer(
            one.joining != null ? members.joined(one, round.build()) : one.synced(round.build()));
      }
      return;
    }
    FlotillaException why = GroupShard.rejection(fault);
    boolean large = why.reason() == ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
    for (ClassicMember one : included) {
      one.refuse(large ? KafkaRefusal.MESSAGE_TOO_LARGE.because("" + why.getMessage()) : why);
    }
    prepare();
  }

  @Override
  public boolean isUnused() {
    GroupImage image = shard.image(name);
    boolean removing =
        image != null && image.state().getKafka().getClassic() && !image.members().isEmpty();
    return members.byId.isEmpty() && writes.isIdle() && !removing;
  }

  @Override
  public void abandon(FlotillaException why) {
    members.all().forEach(one -> drop(one, why));
    writes.abandon(why);
    prepare();
  }

  @Override
  public GroupImage describe(GroupImage stored) {
    return members.describe(stored, round.build(), phase != Phase.STABLE);
  }

  @Override
  public boolean isCompleting() {
    return phase == Phase.COMPLETING;
  }

  @Override
  public Presence presence(String memberId) {
    ClassicMember member = members.byId.get(memberId);
    return member == null ? Presence.NONE : member.presence();
  }
}
