package io.flotilla.node.coordinator.group;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.SetMultimap;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.flotilla.node.coordinator.Timers;
import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.GroupKinds;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.node.model.MemberRows;
import io.flotilla.node.model.Owners;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.KafkaOffsets;
import io.flotilla.proto.state.v1.CommitOrder;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.KafkaGroup;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.RemovalReason;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of a coordinator that serves Kafka clients. It has a {@link LiveGroup} and one timer for
 * each of their groups with members. Confined to flotilla-coordinator.
 */
final class KafkaCoordinator {
  /** If an id is dropped before its member joins with it, the member asks for another. */
  static final int OFFERED_IDS_MAX = 10_000;

  /** Commits without members keep their group from expiring, with one command in this time. */
  private static final Duration NOTE_EVERY_MAX = Duration.ofHours(1);

  /** A member that cannot fetch its offsets loses its offline partitions after this time. */
  private static final long FETCH_PATIENCE_MS = 3_000;

  /** Likewise for commits. Java's commitSync outlasts an outage of up to 60 s. */
  static final long COMMIT_PATIENCE_MS = 45_000;

  private final GroupShard shard;
  private final Timers timers; // by group
  private final Supplier<Duration> retention;
  private final Map<String, LiveGroup> groups = new HashMap<>();

  /** By owner, the oldest first. */
  private final SetMultimap<Long, HashCode> offeredIds = LinkedHashMultimap.create();

  /** Orders the commits of this leadership, so that a late one does not undo a newer one. */
  private final CommitOrder.Builder order = CommitOrder.newBuilder();

  private final AtomicBoolean silenceCheckQueued = new AtomicBoolean();
  private volatile boolean memberIsSilent;
  private long leadsSinceMs;

  KafkaCoordinator(GroupShard shard, Supplier<Duration> retention) {
    this.shard = shard;
    this.timers = shard.context.newTimers();
    this.retention = retention;
  }

  /** How often the use of a group is stored. */
  long noteEveryMs() {
    return Math.min(NOTE_EVERY_MAX.toMillis(), retention.get().toMillis() / 10);
  }

  Map<String, LiveGroup> groups() {
    return groups;
  }

  /**
   * Whether a member has not found this leader yet, or has missed its heartbeats. Any thread may
   * ask this. Finding out visits all members, so only a call starts it, and the next has the
   * answer.
   */
  boolean awaitsMember() {
    if (silenceCheckQueued.compareAndSet(false, true)) {
      shard.context.execute(this::checkSilence);
    }
    return memberIsSilent;
  }

  private void checkSilence() {
    silenceCheckQueued.set(false);
    memberIsSilent =
        groups.entrySet().stream().anyMatch(one -> hasSilentMember(one.getKey(), one.getValue()));
  }

  private boolean hasSilentMember(String name, LiveGroup group) {
    return shard.members(name).keySet().stream().anyMatch(id -> group.presence(id).node() == 0);
  }

  void lead() {
    leadsSinceMs = shard.nowMs();
    order.setCommitterId(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE));
    shard.images().keySet().forEach(this::settle);
  }

  void follow() {
    groups.values().forEach(group -> group.abandon(shard.context.notLeader()));
    groups.clear();
  }

  /** Lets a group catch up with its stored state and the clock, and sets its timer. */
  void settle(String name) {
    timers.cancel(name);
    LiveGroup group = groups.get(name);
    long dueMs = group == null ? Long.MAX_VALUE : group.advance();
    if (group == null || group.isUnused()) {
      groups.remove(name);
      GroupImage image = shard.image(name);
      if (image == null || !image.state().hasKafka() || image.members().isEmpty()) {
        return;
      }
      dueMs = open(name, image.state().getKafka().getClassic()).advance();
    }
    if (dueMs != Long.MAX_VALUE && !timers.has(name)) {
      timers.after(Math.max(0, dueMs - shard.nowMs()), name, () -> settle(name));
    }
  }

  /** An operator may remove a classic member that has joined, but is not stored yet. */
  void applied(ConsumerGroupCommand command) {
    if (command.hasRemove() && groups.get(command.getGroup()) instanceof ClassicGroup classic) {
      classic.remove(command.getRemove().getMemberId());
      settleSoon(command.getGroup());
    }
  }

  private void settleSoon(String name) {
    timers.after(0, name, () -> settle(name));
  }

  private LiveGroup open(String name, boolean classic) {
    Runnable wake = () -> settleSoon(name);
    LiveGroup group =
        classic
            ? new ClassicGroup(name, shard, wake)
            : new ConsumerProtocolGroup(name, shard, wake);
    groups.put(name, group);
    return group;
  }

  /** Serves a request. May also throw its error. */
  CompletableFuture<KafkaCallResponse> call(KafkaCallRequest request) {
    String name = request.getGroup();
    GroupImage image = shard.image(name);
    if (!shard.context.leads()
        || (image != null && image.hasMembersBefore(shard.generationMin()))) {
      throw shard.context.notLeader(); // TopicUpdates removes members after a recovery.
    }
    boolean joins =
        request.hasJoin() || (request.hasConsumerHeartbeat() && request.getGeneration() == 0);
    if (image != null && image.state().hasWork() && (joins || request.hasCommit())) {
      throw GroupKinds.isWorkGroup(name); // The log would refuse too, but only after a rebalance.
    }
    if (!request.hasFetch() && isChangingProtocol(name)) {
      settle(name);
      if (isChangingProtocol(name)) {
        throw LiveGroup.changingProtocol();
      }
    }
    List<MemberState> outdated = image == null ? List.of() : outdated(request, image);
    if (!outdated.isEmpty()) {
      return remove(name, outdated).thenCompose(removed -> call(request));
    }
    if (request.hasJoin() || request.hasSync() || request.hasLeave()) {
      settleSoon(name);
    }
    KafkaCallResponse.Builder response = KafkaCallResponse.newBuilder();
    return switch (request.getCallCase()) {
      case JOIN -> join(request, image);
      case SYNC -> existing(name, LiveGroup.class).sync(request);
      case HEARTBEAT -> {
        existing(name, LiveGroup.class).heartbeat(request);
        yield CompletableFuture.completedFuture(response.build());
      }
      case LEAVE -> leave(request);
      case SUBSCRIPTION -> {
        response.setMember(existing(name, ConsumerProtocolGroup.class).sender(request).getKafka());
        yield CompletableFuture.completedFuture(response.build());
      }
      case CONSUMER_HEARTBEAT ->
          request.getGeneration() == 0
              ? converted(name).consumerHeartbeat(request)
              : existing(name, ConsumerProtocolGroup.class).consumerHeartbeat(request);
      case COMMIT -> commit(request, image);
      case FETCH -> CompletableFuture.completedFuture(fetch(request, image));
      case CALL_NOT_SET ->
          throw FlotillaException.invalid(
              "the call is empty, or of a kind this node does not know");
    };
  }

  /**
   * The sender, or all members before a leader's assignment replaces them, if they are outdated.
   */
  private List<MemberState> outdated(KafkaCallRequest request, GroupImage image) {
    Stream<MemberState> members =
        request.getSync().getAssignmentsCount() > 0
            ? image.members().values().stream()
            : Stream.ofNullable(image.members().get(request.getMemberId()));
    long nowMs = shard.context.time().unixMs();
    return members
        .filter(row ->
            row.hasKafka()
                && KafkaPositions.isOutdated(row, image.state(), shard.metadata(), nowMs))
        .toList();
  }

  /** Only a member that is removed drops all its positions. A rebalance lets it keep some. */
  private CompletableFuture<Void> remove(String name, List<MemberState> outdated) {
    if (groups.get(name) instanceof ClassicGroup classic) {
      outdated.forEach(row -> classic.remove(row.getMemberId()));
      settleSoon(name);
    }
    RemovalReason why =
        shard.keepsPositions()
            ? RemovalReason.REMOVAL_REASON_OUTDATED
            : RemovalReason.REMOVAL_REASON_REQUESTED;
    return CompletableFuture.allOf(
        outdated.stream()
            .map(row -> shard.remove(name, row, why))
            .toArray(CompletableFuture<?>[]::new));
  }

  private <G extends LiveGroup> G existing(String name, Class<G> type) {
    LiveGroup group = groups.get(name);
    if (!type.isInstance(group)) {
      throw LiveGroup.unknownMember();
    }
    return type.cast(group);
  }

  /** Whether the stored members have another protocol than the live group. */
  private boolean isChangingProtocol(String name) {
    GroupImage image = shard.image(name);
    return image != null
        && image.state().hasKafka()
        && !image.members().isEmpty()
        && image.state().getKafka().getClassic() != (groups.get(name) instanceof ClassicGroup);
  }

  /** The live group. An empty one gets the given protocol. */
  private LiveGroup joinable(String name, boolean classic) {
    LiveGroup group = groups.get(name);
    if (group == null || group.isUnused()) {
      settle(name);
      group = groups.get(name);
    }
    if (group == null && !shard.members(name).isEmpty()) {
      throw LiveGroup.otherProtocol(name);
    }
    settleSoon(name);
    return group == null ? open(name, classic) : group;
  }

  /**
   * If the join then fails, the classic group goes on from its stored state, as after a failover.
   */
  private ConsumerProtocolGroup converted(String name) {
    if (joinable(name, false) instanceof ClassicGroup classic) {
      classic.convert();
      open(name, false);
    }
    return existing(name, ConsumerProtocolGroup.class);
  }

  private CompletableFuture<KafkaCallResponse> join(
      KafkaCallRequest request, @Nullable GroupImage image) {
    shard.metadata().requireNoStandby();
    String id = request.getMemberId();
    boolean dynamic = request.getInstanceId().isEmpty();
    if (id.isEmpty() && dynamic && request.getJoin().getIdRequired()) {
      String offered = newId(request.getJoin().getMember().getClientId());
      if (groups.get(request.getGroup()) instanceof ClassicGroup classic) {
        classic.requireFit(request);
      }
      remember(request.getOwner(), offer(request, offered));
      return CompletableFuture.completedFuture(
          KafkaCallResponse.newBuilder().setMemberId(offered).setIdRequired(true).build());
    }
    if (!id.isEmpty() && !offeredIds.containsEntry(request.getOwner(), offer(request, id))) {
      return existing(request.getGroup(), LiveGroup.class).join(request, null);
    }
    if (image == null || image.state().getGeneration() < shard.generationMin()) {
      return note(request, false).thenCompose(created -> call(request));
    }
    offeredIds.remove(request.getOwner(), offer(request, id));
    String prefix = dynamic ? request.getJoin().getMember().getClientId() : request.getInstanceId();
    return joinable(request.getGroup(), true).join(request, id.isEmpty() ? newId(prefix) : id);
  }

  /** The user with the most ids loses its oldest. So it cannot keep others from joining. */
  private void remember(long owner, HashCode offer) {
    offeredIds.put(owner, offer);
    if (offeredIds.size() > OFFERED_IDS_MAX) {
      Collection<HashCode> most =
          Collections.max(offeredIds.asMap().values(), Comparator.comparingInt(Collection::size));
      most.remove(most.iterator().next());
    }
  }

  private static String newId(String prefix) {
    return prefix + "-" + UUID.randomUUID();
  }

  private static HashCode offer(KafkaCallRequest request, String id) {
    return Hashing.sha256().hashUnencodedChars(request.getGroup() + "\n" + id);
  }

  private CompletableFuture<KafkaCallResponse> leave(KafkaCallRequest request) {
    if (groups.get(request.getGroup()) instanceof ClassicGroup classic) {
      return classic.leave(request);
    }
    MemberState row = shard.members(request.getGroup()).get(request.getMemberId());
    if (row != null
        && MemberRows.isClassic(row.getKafka())
        && Owners.mayUse(request.getOwner(), row.getOwner())) {
      return shard
          .remove(request.getGroup(), row, RemovalReason.REMOVAL_REASON_LEFT)
          .thenApply(done -> KafkaCallResponse.getDefaultInstance());
    }
    throw shard.members(request.getGroup()).isEmpty()
        ? LiveGroup.unknownMember()
        : KafkaRefusal.GROUP_AUTHORIZATION_FAILED.because("the members use another protocol");
  }

  private CompletableFuture<ConsumerGroupOutcome> note(KafkaCallRequest request, boolean alone) {
    ConsumerGroupCommand.Builder command = ConsumerGroupCommand.newBuilder();
    command
        .getNoteTopicsBuilder()
        .addAllTopics(request.getCommit().getTopicsList())
        .setWithoutMembers(alone)
        .setOwner(request.getOwner());
    return shard.propose(request.getGroup(), request.getOwner(), command);
  }

  private CompletableFuture<KafkaCallResponse> commit(
      KafkaCallRequest request, @Nullable GroupImage image) {
    if (image == null && request.getGeneration() >= 0) {
      throw LiveGroup.unknownMember();
    }
    if (image == null) {
      return note(request, true).thenApply(noted -> permit(request));
    }
    KafkaCallResponse permit = permit(request);
    withhold(request, request.getCommit(), COMMIT_PATIENCE_MS);
    return isNoted(image.state(), request, isAlone(request))
        ? CompletableFuture.completedFuture(permit)
        : note(request, isAlone(request)).thenApply(noted -> permit(request));
  }

  /**
   * Frees a member that offline partitions hold up. OffsetFetch does not name it, but asks only for
   * its partitions. An outage that this coordinator shared is about to end.
   */
  private void withhold(KafkaCallRequest request, KafkaOffsets asked, long patienceMs) {
    List<PartitionId> ids = Lists.transform(asked.getPartitionIdsList(), PartitionId::of);
    List<PartitionId> offline =
        ids.stream().filter(id -> shard.outageMs.applyAsLong(id) >= patienceMs).toList();
    LiveGroup group = groups.get(request.getGroup());
    if (group != null && !offline.isEmpty() && shard.nowMs() - leadsSinceMs >= patienceMs) {
      shard.members(request.getGroup()).values().stream()
          .filter(row -> Owners.mayUse(request.getOwner(), row.getOwner()))
          .filter(row -> MemberRows.owned(row).containsAll(ids))
          .forEach(row -> group.withhold(row, offline));
    }
  }

  /** Whether the commit is from no member, to a group that has none. */
  private boolean isAlone(KafkaCallRequest request) {
    LiveGroup group = groups.get(request.getGroup());
    return request.getGeneration() < 0
        && shard.members(request.getGroup()).isEmpty()
        && (group == null || group.isUnused());
  }

  /** Whether the stored group has the commit's topics, and is far from expiring them. */
  private boolean isNoted(ConsumerGroupState state, KafkaCallRequest request, boolean alone) {
    long sinceMs = shard.context.time().unixMs() - noteEveryMs();
    Set<Integer> noted =
        Stream.concat(
                state.getTopicsList().stream(),
                state.getLeftList().stream().filter(topic -> topic.getLeftUnixMs() >= sinceMs))
            .map(GroupTopic::getTopicId)
            .collect(Collectors.toSet());
    return state.getGeneration() >= shard.generationMin()
        && (!alone || state.getIdleSinceUnixMs() >= sinceMs)
        && request.getCommit().getTopicsList().stream()
            .allMatch(topic -> noted.contains(topic.getTopicId()));
  }

  private KafkaCallResponse permit(KafkaCallRequest request) {
    GroupImage image = shard.image(request.getGroup());
    if (!shard.context.leads() || image == null) {
      throw shard.context.notLeader();
    }
    ConsumerGroupState state = image.state();
    MemberState row = image.members().get(request.getMemberId());
    return KafkaCallResponse.newBuilder()
        .setGroup(
            KafkaGroup.newBuilder().setClassic(row == null || MemberRows.isClassic(row.getKafka())))
        .setBornGeneration(state.getBornGeneration())
        .addAllGenerations(
            isAlone(request) || isFencedByTransaction(request)
                ? ownersGenerations(request.getCommit().getPartitionIdsList(), image)
                : existing(request.getGroup(), LiveGroup.class).commit(request, image))
        .setOrder(order.setSequence(order.getSequence() + 1).build())
        .build();
  }

  /**
   * Before KIP-447, a transaction named no member. Only its transactional id fences it then.
   * Members over gRPC never commit in this way, and would lose their offsets to its user.
   */
  private boolean isFencedByTransaction(KafkaCallRequest request) {
    return request.getCommit().getTransactional()
        && groups.containsKey(request.getGroup())
        && request.getGeneration() < 0
        && request.getMemberId().isEmpty()
        && request.getInstanceId().isEmpty();
  }

  /** A commit with these generations is accepted, and does not fence the partitions' owners. */
  private static List<Long> ownersGenerations(List<Long> ids, GroupImage image) {
    Map<Long, Long> owned =
        image.state().getKafka().getClassic()
            ? Map.of()
            : ConsumerProtocolGroup.generations(image.members().values());
    return ids.stream().map(id -> owned.getOrDefault(id, image.state().getGeneration())).toList();
  }

  /**
   * A claim has the generation with which the partition's present owner commits. So it fences only
   * earlier owners, whoever asks. gRPC members claim for themselves.
   */
  private KafkaCallResponse fetch(KafkaCallRequest request, @Nullable GroupImage image) {
    KafkaCallResponse.Builder response = KafkaCallResponse.newBuilder().setOrder(order);
    if (image == null) { // A recovery may have lost the group. Its offsets are valid then.
      return response
          .setBornGeneration(shard.nextBornGeneration())
          .setListsAllTopics(shard.generationMin() == 0)
          .build();
    }
    ConsumerGroupState state = image.state();
    response.setBornGeneration(state.getBornGeneration());
    response.setListsAllTopics(
        state.getListsAllTopics() && state.getGeneration() >= shard.generationMin());
    Stream.concat(state.getTopicsList().stream(), state.getLeftList().stream())
        .forEach(topic -> response.addTopicIds(topic.getTopicId()));
    withhold(request, request.getFetch(), FETCH_PATIENCE_MS);
    List<Long> ids = request.getFetch().getPartitionIdsList();
    if (!state.hasWork()) {
      response.addAllTopics(KafkaPositions.starts(state, ids, shard.metadata()));
      response.setBeginningUnixMs(KafkaPositions.beginningMs(image, shard.context.time().unixMs()));
    }
    if (state.hasKafka() && !image.members().isEmpty() && !ids.isEmpty()) {
      String clientId = request.getFetch().getClientId();
      response.setFromMember(
          image.members().values().stream().anyMatch(row -> row.getClientId().equals(clientId)));
      if (state.getKafka().getClassic()) {
        response.addAllGenerations(Collections.nCopies(ids.size(), state.getGeneration()));
      } else {
        Map<Long, Long> owned = ConsumerProtocolGroup.generations(image.members().values());
        ids.forEach(id -> response.addGenerations(owned.getOrDefault(id, 0L)));
      }
    }
    return response.build();
  }
}
