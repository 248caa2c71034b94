package io.flotilla.node.core.group;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.MemberRows;
import io.flotilla.node.model.Owners;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.CompleteRound;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.KafkaGroup;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.NoteTopics;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Applies the commands for Kafka clients to a group. They never share it with gRPC clients; for
 * their two protocols see {@link MixedGroups}. Each check comes before the first change. Confined
 * to the apply thread.
 *
 * @param all the coordinator's groups, by name
 */
record KafkaCommands(ConsumerGroup group, Map<String, ConsumerGroup> all, GroupMemory memory) {
  private static final String GRPC = "gRPC clients";
  private static final String CLASSIC = "Kafka clients with group.protocol=classic";
  private static final String CONSUMER = "Kafka clients with group.protocol=consumer";

  void apply(ConsumerGroupCommand command, long timeMs) {
    if (command.hasCompleteRound()) {
      complete(command.getCompleteRound(), command.getOwner(), timeMs);
    } else {
      note(command.getNoteTopics(), timeMs);
    }
  }

  /** Adds or changes a member that the coordinator assigns to: of gRPC, or of KIP-848. */
  static void join(ConsumerGroup group, JoinMember join, long timeMs) {
    if (join.hasWork()) {
      WorkGroups.join(group, join, timeMs);
      return;
    }
    KafkaGroup old = group.row().getKafka();
    boolean classic = MemberRows.isClassic(join.getKafka());
    boolean joinsClassic = old.getClassic() && (classic || old.getConvertible());
    requireOnly(group, !join.hasKafka() ? GRPC : joinsClassic ? CLASSIC : CONSUMER);
    if (!join.hasKafka()) {
      group.join(join, timeMs);
      group.change(ConsumerGroupState.Builder::clearKafka);
      return;
    }
    MixedGroups.requireCompatible(group, join);
    requireIds(group, join);
    int classicGeneration = old.getClassic() ? old.getGeneration() : old.getClassicGeneration();
    KafkaGroup kafka =
        KafkaGroup.newBuilder()
            .setGeneration(old.getGeneration())
            .setClassicGeneration(Math.max(1, classicGeneration))
            .build();
    boolean fresh = join.getKafka().getFirstEpoch() == 0;
    JoinMember.Builder numbered = join.toBuilder();
    if (fresh) {
      numbered.getKafkaBuilder().setFirstEpoch(GroupImage.nextGeneration(kafka));
    }
    group.join(numbered.build(), timeMs);
    group.change(row -> row.setKafka(kafka));
    if (old.getClassic()) {
      group.members.values().stream()
          .filter(Member::isClassic)
          .forEach(other -> other.convert(group.row().getGeneration()));
    }
    Member member = Objects.requireNonNull(group.members.get(join.getMemberId()));
    if (classic) {
      MixedGroups.report(group, member, join.getOwnedList());
    } else if (fresh) { // A client that joins again has given up its partitions.
      member.owned.clear();
    }
    group.fenceDue |= fresh;
  }

  private static void requireOnly(ConsumerGroup group, String wanted) {
    WorkGroups.requireNone(group.row());
    String present = !group.row().hasKafka() ? GRPC : group.isClassic() ? CLASSIC : CONSUMER;
    if (!group.members.isEmpty() && !present.equals(wanted)) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_GROUP_NOT_EMPTY,
          "the members of consumer group \"%s\" are %s: stop them all before %s join"
              .formatted(group.row().getName(), present, wanted));
    }
  }

  /** Clients choose their member ids, so an id proves nothing. */
  private static void requireIds(ConsumerGroup group, JoinMember join) {
    Member before = group.members.get(join.getMemberId());
    int epoch = join.getKafka().getFirstEpoch();
    if (before != null && !Owners.mayUse(join.getOwner(), before.row().getOwner())) {
      throw FlotillaException.fenced("a member of another user has this id");
    }
    if (epoch != 0 && (before == null || before.row().getKafka().getFirstEpoch() != epoch)) {
      throw FlotillaException.fenced("the member is not in the group any more");
    }
    Member holder = group.holder(join); // A classic one does not say when it stops.
    if (holder != null
        && !holder.id().equals(join.getMemberId())
        && (before != null || !(holder.isClassic() || holder.row().getKafka().getPaused()))) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_INSTANCE_FENCED,
          "member %s at %s still has the instance id \"%s\""
              .formatted(holder.id(), holder.row().getHost(), join.getInstanceId()));
    }
  }

  private void complete(CompleteRound round, long leaderOwner, long timeMs) {
    requireOnly(group, CLASSIC);
    requireCapacity(round, leaderOwner);
    Map<String, Member> before = new TreeMap<>(group.members);
    group.members.clear();
    for (MemberState row : round.getMembersList()) {
      Member member = Member.of(row.toBuilder().clearOwned().build());
      group.members.put(member.id(), member);
      if (before.remove(member.id()) == null) {
        group.addEvent(timeMs, member.name() + " joined");
      }
    }
    for (Member gone : before.values()) {
      group.addEvent(timeMs, gone.name() + " was replaced");
    }
    round.getKnownTopicsList().forEach(topic -> group.put(topic, timeMs));
    if (group.keepsPositions) {
      group.withhold(round.getGroup().getWithheldList());
    }
    group.change(row -> row.setKafka(round.getGroup().toBuilder().setClassic(true)));
    group.fenceDue = true;
  }

  private void requireCapacity(CompleteRound round, long leaderOwner) {
    long names =
        round.getMembersList().stream()
            .flatMap(row -> row.getTopicsList().stream())
            .distinct()
            .count();
    if (names > GroupLimits.CLASSIC_TOPICS_MAX) {
      throw ConsumerGroup.limit(names + " topics; the limit is " + GroupLimits.CLASSIC_TOPICS_MAX);
    }
    if (round.getMembersCount() > group.members.size()) {
      round.getMembersList().stream()
          .filter(row -> !group.members.containsKey(row.getMemberId()))
          .map(MemberState::getOwner)
          .distinct()
          .forEach(owner -> GroupLimits.requireCapacity(group, all.values(), owner));
    }
    Map<Long, Long> growth = new TreeMap<>(); // by owner
    for (Member old : group.members.values()) {
      growth.merge(old.row().getOwner(), -GroupMemory.bytes(old.row()), Long::sum);
    }
    for (MemberState row : round.getMembersList()) {
      growth.merge(row.getOwner(), GroupMemory.bytes(row), Long::sum);
    }
    growth.merge(leaderOwner, newBytes(round.getKnownTopicsList()), Long::sum);
    growth.forEach(memory::require);
    growth.forEach((owner, bytes) -> memory.charge(group.row().getName(), owner, bytes));
  }

  private long newBytes(List<GroupTopic> topics) {
    return topics.stream()
        .filter(topic -> group.remembered(topic.getTopicId()) == null)
        .mapToLong(GroupMemory::bytes)
        .sum();
  }

  /** What the leader of a classic group has assigned: existing partitions, and each only once. */
  static Map<String, SortedSet<PartitionId>> assigned(ConsumerGroup group) {
    Set<PartitionId> taken = new HashSet<>();
    Map<String, SortedSet<PartitionId>> shares = new HashMap<>();
    for (Member member : group.members.values()) {
      SortedSet<PartitionId> share = new TreeSet<>(member.target);
      share.removeIf(id -> !group.exists(id) || taken.contains(id));
      taken.addAll(share);
      shares.put(member.id(), share);
    }
    return shares;
  }

  /** A topic that no member reads is then listed as left, from now on. */
  private void note(NoteTopics note, long timeMs) {
    WorkGroups.requireNone(group.row());
    if (note.getWithoutMembers()) {
      group.requireEmpty();
    }
    record(note.getTopicsList(), timeMs);
    group.withhold(note.getWithheldList());
    if (note.getWithoutMembers()) {
      group.touch(timeMs);
    }
  }

  /** Records topics in which the group is about to commit, also for gRPC clients. */
  void record(List<GroupTopic> topics, long timeMs) {
    long bytes = newBytes(topics);
    memory.require(group.row().getOwner(), bytes);
    memory.charge(group.row().getName(), group.row().getOwner(), bytes);
    topics.stream()
        .filter(topic -> !group.topics.containsKey(topic.getTopicId()))
        .forEach(topic -> group.put(topic, timeMs));
  }
}
