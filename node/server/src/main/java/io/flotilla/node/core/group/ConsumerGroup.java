package io.flotilla.node.core.group;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.FenceGroup;
import io.flotilla.proto.state.v1.ForgetTopics;
import io.flotilla.proto.state.v1.GroupEvent;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.PartitionRef;
import io.flotilla.proto.state.v1.ReleaseOwned;
import io.flotilla.proto.state.v1.RemoveMember;
import io.flotilla.proto.state.v1.UpdateTopics;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The mutable state of a consumer group while an entry is applied. Commands change members and
 * subscriptions; then {@link #share} assigns the partitions once. A partition has at most one
 * owner, and each new owner gets it in a higher generation. Confined to the apply thread.
 */
final class ConsumerGroup {
  private ConsumerGroupState state;
  final SortedMap<String, Member> members = new TreeMap<>();
  final SortedMap<Integer, GroupTopic> topics = new TreeMap<>();

  /** Topics that the group no longer reads. Partitions added to them are still discovered. */
  final SortedMap<Integer, GroupTopic> left = new TreeMap<>();

  /** Whether the generation must increase, to fence commits from previous owners. */
  boolean fenceDue;

  /** Whether the command that is being applied has {@code keeps_positions}. */
  boolean keepsPositions;

  /**
   * Whether the last assignment has changed nothing, and only releases have followed. The next one
   * would have the same result, so a replica that skips it agrees with one that does not.
   */
  boolean settled;

  ConsumerGroup(ConsumerGroupState row) {
    this.state = row;
    row.getTopicsList().forEach(topic -> topics.put(topic.getTopicId(), topic));
    row.getLeftList().forEach(topic -> left.put(topic.getTopicId(), topic));
  }

  static ConsumerGroup create(String name, long owner, long generation, long timeMs) {
    return new ConsumerGroup(
        ConsumerGroupState.newBuilder()
            .setName(name)
            .setOwner(owner)
            .setBornGeneration(generation)
            .setGeneration(generation)
            .setAssignor(PartitionAssignor.STICKY)
            .setCreatedUnixMs(timeMs)
            .setIdleSinceUnixMs(timeMs)
            .build());
  }

  ConsumerGroupState row() {
    return state;
  }

  void change(UnaryOperator<ConsumerGroupState.Builder> how) {
    state = how.apply(state.toBuilder()).build();
  }

  void join(JoinMember join, long timeMs) {
    if (join.getMemberId().isEmpty() || join.getSessionToken().isEmpty()) {
      throw FlotillaException.invalid("a member needs an id and a session token");
    }
    if (!join.hasKafka()
        && (join.getTopicsCount() < 1 || join.getTopicsCount() > GroupLimits.SUBSCRIPTIONS_MAX)) {
      throw limit(
          join.getTopicsCount()
              + " subscriptions of a member, allowed are 1 to "
              + GroupLimits.SUBSCRIPTIONS_MAX);
    }
    Member before = members.get(join.getMemberId());
    if (before != null && !before.row().getSessionToken().equals(join.getSessionToken())) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_MEMBER_FENCED, "another member has this id");
    }
    Member instance = before == null ? holder(join) : null;

    Member.requireReplaceable(instance, join);
    addTopics(join, timeMs);
    Member member = Member.of(Member.rowOf(join, before, timeMs));
    if (before != null) {
      member.owned.putAll(before.owned);
      member.target = before.target;
    } else if (instance != null) {
      takeOver(instance, member);
    }
    members.put(member.id(), member);
    if (instance != null) {
      addEvent(timeMs, "%s joined and replaced %s".formatted(member.id(), instance.id()));
    } else if (before == null) {
      addEvent(timeMs, member.name() + " joined");
    }
  }

  /** The member that this one would replace. */
  @Nullable Member holder(JoinMember join) {
    for (Member member : members.values()) {
      if (Member.isInstance(member.row(), join.getInstanceId(), join.getOwner())) {
        return member;
      }
    }
    return null;
  }

  /**
   * Replaces a member with its successor. The old member is fenced, so its partitions are free
   * immediately.
   */
  private void takeOver(Member old, Member successor) {
    members.remove(old.id());
    successor.target = old.target;
    fenceDue = true;
  }

  void addTopics(JoinMember join, long timeMs) {
    // A subscription that has outgrown the limits still takes members.
    if (join.getKnownTopicsList().stream()
        .anyMatch(topic -> remembered(topic.getTopicId()) == null && firstDiscovered(topic) > 0)) {
      GroupLimits.requireTopics(topics, join.getKnownTopicsList());
    }
    ConsumerGroupState subscribed =
        join.hasKafka() ? state : Discovery.subscribe(state, join, keepsPositions);
    join.getKnownTopicsList().forEach(topic -> put(topic, timeMs));
    state = subscribed;
  }

  void put(GroupTopic topic, long timeMs) {
    put(topic, firstDiscovered(topic), timeMs);
  }

  private int firstDiscovered(GroupTopic topic) {
    GroupTopic known = remembered(topic.getTopicId());
    if (known != null) {
      return known.getFirstDiscovered();
    }
    return topic.getIsNew() || Discovery.isNew(state, topic.getTopicId(), topic.getName())
        ? 0
        : topic.getPartitions();
  }

  @Nullable GroupTopic remembered(int topicId) {
    return topics.getOrDefault(topicId, left.get(topicId));
  }

  private void put(GroupTopic topic, int firstDiscovered, long timeMs) {
    GroupTopic known = topics.get(topic.getTopicId());
    int partitions =
        known == null
            ? topic.getPartitions()
            : Math.max(known.getPartitions(), topic.getPartitions());
    GroupTopic before = remembered(topic.getTopicId());
    var next = topic.toBuilder().setPartitions(partitions).setFirstDiscovered(firstDiscovered);
    next.clearIsNew().setSinceUnixMs(timeMs);
    if (before != null) {
      next.setSinceUnixMs(before.getSinceUnixMs()).addAllWithheld(before.getWithheldList());
    }
    topics.put(topic.getTopicId(), next.build());
  }

  /** Records offline partitions that their members were not told of. */
  void withhold(List<Long> partitionIds) {
    Map<Integer, Set<Integer>> byTopic = new TreeMap<>();
    partitionIds.stream()
        .map(PartitionId::of)
        .filter(this::exists)
        .forEach(id ->
            byTopic.computeIfAbsent(id.topicId(), any -> new TreeSet<>()).add(id.partition()));
    byTopic.forEach((topicId, all) ->
        topics.computeIfPresent(
            topicId,
            (same, topic) -> {
              all.addAll(topic.getWithheldList());
              return topic.toBuilder().clearWithheld().addAllWithheld(all).build();
            }));
  }

  static FlotillaException limit(String what) {
    return new FlotillaException(
        ErrorReason.ERROR_REASON_GROUP_LIMIT, "the consumer group would have " + what);
  }

  /** Removes a member. Does nothing if it was already removed. */
  void remove(RemoveMember command, long timeMs) {
    Member gone = members.remove(command.getMemberId());
    if (gone != null) {
      fenceDue |= !gone.owned.isEmpty() || (!isClassic() && gone.isClassic());
      if (isClassic()) {
        var kafka = state.getKafka().toBuilder().setRebalanceDue(true);
        if (members.isEmpty()) { // Kafka counts this as a rebalance.
          kafka.setGeneration(GroupImage.nextGeneration(state.getKafka()));
        }
        change(row -> row.setKafka(kafka));
      }
      String how =
          switch (command.getReason()) {
            case REMOVAL_REASON_LEFT -> " left";
            case REMOVAL_REASON_REQUESTED -> " was removed by request";
            case REMOVAL_REASON_OUTDATED -> " was removed, because a log that it read was replaced";
            default -> " stopped responding and was removed";
          };
      addEvent(timeMs, gone.name() + how);
    }
  }

  /** Whether a member assigns the partitions, by Kafka's classic protocol. */
  boolean isClassic() {
    return state.getKafka().getClassic();
  }

  void release(ReleaseOwned command) {
    Member member = members.get(command.getMemberId());
    if (member == null) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_MEMBER_FENCED, "the member is not in the group any more");
    }
    for (PartitionRef ref : command.getPartitionsList()) {
      boolean possible = ref.getTopicId() > 0 && ref.getPartition() >= 0;
      PartitionId id = possible ? new PartitionId(ref.getTopicId(), ref.getPartition()) : null;
      if (id != null && !member.target.contains(id)) {
        member.owned.remove(id);
      }
    }
  }

  void update(UpdateTopics news, long timeMs) {
    for (int topicId : news.getGoneList()) {
      GroupTopic read = remembered(topicId);
      if (read != null && keepsPositions) {
        state = Discovery.deleted(state, read);
      }
      left.remove(topicId);
      GroupTopic gone = topics.remove(topicId);
      if (gone != null) {
        addEvent(timeMs, "topic " + gone.getName() + " is gone");
      }
    }
    for (GroupTopic topic : news.getTopicsList()) {
      GroupTopic known = remembered(topic.getTopicId());
      if (known == null || known.getPartitions() < topic.getPartitions()) {
        addEvent(timeMs, "topic " + topic.getName() + " has appeared or grown");
      }
      put(topic, known == null ? 0 : known.getFirstDiscovered(), timeMs);
    }
  }

  /** Removes topics that the group no longer reads, which invalidates its offsets in them. */
  void forget(ForgetTopics command) {
    long before = command.getIfLeftBeforeUnixMs();
    for (int topicId : command.getTopicIdsList()) {
      boolean owned = members.values().stream().anyMatch(member -> member.ownsPartOf(topicId));
      GroupTopic read = owned ? remembered(topicId) : topics.get(topicId);
      if (read != null && before == 0) {
        throw new FlotillaException(
            ErrorReason.ERROR_REASON_GROUP_NOT_EMPTY,
            "members of consumer group \"%s\" read topic \"%s\""
                .formatted(state.getName(), read.getName()));
      }
    }
    left.values()
        .removeIf(topic ->
            command.getTopicIdsList().contains(topic.getTopicId())
                && (before == 0 || topic.getLeftUnixMs() < before));
    state =
        before == 0
            ? Discovery.dismiss(state, command.getTopicIdsList())
            : Discovery.expire(state, before);
  }

  /** Throws if the group has members. */
  void requireEmpty() {
    if (!members.isEmpty()) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_GROUP_NOT_EMPTY,
          "consumer group \"" + state.getName() + "\" has members");
    }
  }

  void touch(long timeMs) {
    state = state.toBuilder().setIdleSinceUnixMs(timeMs).build();
  }

  void fence(FenceGroup command, long timeMs) {
    if (command.hasTopic()) {
      put(command.getTopic(), timeMs);
    }
    fenceDue = true;
    touch(timeMs);
    addEvent(timeMs, "was reset, in a new generation");
  }

  /**
   * Skips the generations that a forced recovery may have lost. Removes the members, because their
   * partitions may have had later owners. Returns whether the group changed.
   */
  boolean skipTo(long generationMin, long timeMs) {
    if (state.getGeneration() >= generationMin) {
      return false;
    }
    settled = false;
    state = state.toBuilder().setGeneration(generationMin).clearListsAllTopics().build();
    if (!members.isEmpty()) {
      members.clear();
      addEvent(timeMs, "all members were removed after a recovery or a restore");
    }
    return true;
  }

  void addEvent(long timeMs, String what) {
    ConsumerGroupState.Builder next = state.toBuilder();
    next.addEvents(GroupEvent.newBuilder().setTimeUnixMs(timeMs).setWhat(what));
    while (next.getEventsCount() > GroupLimits.EVENTS_KEPT) {
      next.removeEvents(0);
    }
    state = next.build();
  }

  /** Computes each member's target assignment, and assigns the partitions that have no owner. */
  void share(long timeMs) {
    if (settled) {
      handOver(state.getGeneration());
      return;
    }
    MixedGroups.revert(this);
    WantedTopics.share(
        members.values(), topics.values().stream().map(GroupTopic::getName).toList());
    leaveTopics(timeMs);
    state = Discovery.markEnded(state, members.values(), timeMs);
    int assignor = PartitionAssignor.chosen(members.values(), state.getAssignor());
    Map<String, SortedSet<PartitionId>> shares =
        isClassic()
            ? KafkaCommands.assigned(this)
            : PartitionAssignor.of(assignor).assign(members, topics.values());
    boolean changed = fenceDue;
    for (Member member : members.values()) {
      SortedSet<PartitionId> share = shares.getOrDefault(member.id(), new TreeSet<>());
      changed |= !share.equals(member.target);
      member.target = share;
      if (member.row().getKafka().getPaused()) {
        member.owned.keySet().retainAll(share); // It reads nothing, and cannot release.
      }
    }
    fenceDue = false;
    long generation = state.getGeneration() + (changed ? 1 : 0);
    if (isClassic()
        || members.values().stream().map(Member::row).noneMatch(MixedGroups::isUnreported)) {
      handOver(generation);
      settled = !changed && !isClassic();
    }
    ConsumerGroupState.Builder next =
        state.toBuilder().setGeneration(generation).setAssignor(assignor).clearTopics();
    next.addAllTopics(topics.values()).clearLeft().addAllLeft(left.values());
    if (changed && state.hasKafka() && !isClassic()) {
      next.getKafkaBuilder().setGeneration(GroupImage.nextGeneration(state.getKafka()));
    }
    next.setIdleSinceUnixMs(members.isEmpty() ? idleSince(timeMs) : 0);
    for (int i = 0; i < next.getEventsCount(); i++) {
      if (next.getEvents(i).getGeneration() == 0) {
        next.setEvents(i, next.getEvents(i).toBuilder().setGeneration(generation));
      }
    }
    state = next.build();
  }

  private long idleSince(long timeMs) {
    return state.getIdleSinceUnixMs() == 0 ? timeMs : state.getIdleSinceUnixMs();
  }

  /**
   * Moves topics without subscribers to {@code left}, and unassigns their partitions. A KIP-848
   * member owns them until it releases them: it may still process them when a subscriber joins.
   */
  private void leaveTopics(long timeMs) {
    if (members.values().stream().anyMatch(member -> member.row().getKafka().getOpaque())) {
      // It may read any topic, so no offset may expire.
      left.forEach((id, one) -> topics.putIfAbsent(id, one.toBuilder().clearLeftUnixMs().build()));
    }
    left.keySet().removeAll(topics.keySet());
    for (GroupTopic topic : List.copyOf(topics.values())) {
      if (members.values().stream().noneMatch(m -> m.wants(topic.getName()))) {
        topics.remove(topic.getTopicId());
        left.put(topic.getTopicId(), topic.toBuilder().clearRacks().setLeftUnixMs(timeMs).build());
      }
    }
    boolean awaitsRelease = state.hasKafka() && !isClassic();
    for (Member member : members.values()) {
      member
          .owned
          .keySet()
          .removeIf(id -> awaitsRelease ? remembered(id.topicId()) == null : !exists(id));
    }
  }

  boolean exists(PartitionId id) {
    GroupTopic topic = topics.get(id.topicId());
    return topic != null && id.partition() < topic.getPartitions();
  }

  private void handOver(long generation) {
    Set<PartitionId> taken = new HashSet<>();
    members.values().forEach(member -> taken.addAll(member.owned.keySet()));
    for (Member member : members.values()) {
      for (PartitionId id : member.target) {
        if (taken.add(id)) {
          member.owned.put(id, generation);
        }
      }
    }
  }

  /** Returns an immutable snapshot. The members' rows must have been refreshed. */
  GroupImage image() {
    SortedMap<String, MemberState> rows = new TreeMap<>();
    boolean moving = state.getKafka().getRebalanceDue() && !members.isEmpty();
    for (Member member : members.values()) {
      rows.put(member.id(), member.row());
      moving |= !member.owned.keySet().equals(member.target);
    }
    return new GroupImage(state, rows, moving);
  }
}
