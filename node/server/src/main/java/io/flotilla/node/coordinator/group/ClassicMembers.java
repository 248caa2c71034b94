package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.core.group.GroupLimits;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.node.model.Owners;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.KafkaAssignment;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.state.v1.CompleteRound;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.KafkaGroup;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The members of a {@link ClassicGroup}: who is who, who may join, and which protocol they share. A
 * member id is no secret, so only the member's user can use it. Confined to flotilla-coordinator.
 */
final class ClassicMembers {
  /** The leader gets all subscriptions in one response. */
  private static final long BYTES_MAX = 8 << 20;

  /** In the order of their joins. */
  final Map<String, ClassicMember> byId = new LinkedHashMap<>();

  /** A copy, so that members can be removed meanwhile. */
  List<ClassicMember> all() {
    return List.copyOf(byId.values());
  }

  /** The caller's member with the request's instance id; null if there is none. */
  @Nullable ClassicMember ofInstance(KafkaCallRequest request) {
    ClassicMember named = byId.get(request.getMemberId());
    return request.getInstanceId().isEmpty()
        ? null
        : Stream.concat(Stream.ofNullable(named), byId.values().stream())
            .filter(one -> one.row.getInstanceId().equals(request.getInstanceId()))
            .filter(one -> Owners.mayUse(request.getOwner(), one.row.getOwner()))
            .findFirst()
            .orElse(null);
  }

  /** The member that sends the request, or a refusal. */
  ClassicMember sender(KafkaCallRequest request) {
    ClassicMember member =
        request.getInstanceId().isEmpty() ? byId.get(request.getMemberId()) : ofInstance(request);
    if (member == null || !Owners.mayUse(request.getOwner(), member.row.getOwner())) {
      throw LiveGroup.unknownMember();
    }
    if (!member.id().equals(request.getMemberId())) {
      throw fenced();
    }
    return member;
  }

  /** The member that a request to leave names. An operator gives only the instance id. */
  ClassicMember leaving(KafkaCallRequest request) {
    ClassicMember own = request.getMemberId().isEmpty() ? ofInstance(request) : null;
    if (own != null) {
      return own;
    }
    for (ClassicMember one : byId.values()) {
      boolean named =
          request.getMemberId().isEmpty()
              ? one.isStatic() && one.row.getInstanceId().equals(request.getInstanceId())
              : one.id().equals(request.getMemberId());
      if (named && !Owners.mayUse(request.getOwner(), one.row.getOwner())) {
        throw KafkaRefusal.GROUP_AUTHORIZATION_FAILED.because("another user has this member");
      }
    }
    return sender(request);
  }

  static FlotillaException fenced() {
    return KafkaRefusal.FENCED_INSTANCE_ID.because("another member has this instance id now");
  }

  /**
   * Throws unless the member fits beside the others.
   *
   * @param before the member that it replaces
   * @param sameType whether it has the group's protocol type
   */
  void requireFit(ClassicMember member, @Nullable ClassicMember before, boolean sameType) {
    List<ClassicMember> others = new ArrayList<>(byId.values());
    others.remove(before);
    if (!others.isEmpty() && (!sameType || shared(member, others).isEmpty())) {
      throw KafkaRefusal.INCONSISTENT_GROUP_PROTOCOL.because(
          "the member supports no protocol that all others support");
    }
    LongStream owners = others.stream().mapToLong(one -> one.row.getOwner());
    if (before == null
        && !Owners.hasCapacity(
            member.row.getOwner(), others.size(), GroupLimits.MEMBERS_MAX, owners)) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_GROUP_LIMIT,
          "a group has at most " + GroupLimits.MEMBERS_MAX + " members, and " + Owners.SHARE);
    }
    if (member.bytes() + others.stream().mapToLong(ClassicMember::bytes).sum() > BYTES_MAX) {
      throw KafkaRefusal.MESSAGE_TOO_LARGE.because(
          "the subscriptions of a group may take " + (BYTES_MAX >> 20) + " MiB together");
    }
  }

  private static Set<String> shared(ClassicMember first, Collection<ClassicMember> others) {
    Set<String> shared = new LinkedHashSet<>(first.protocolNames());
    others.forEach(other -> shared.retainAll(other.protocolNames()));
    return shared;
  }

  /** Of the protocols that all support, the one that most prefer. */
  String vote() {
    Set<String> shared = shared(byId.values().iterator().next(), byId.values());
    List<String> votes =
        byId.values().stream()
            .flatMap(one -> one.protocolNames().stream().filter(shared::contains).limit(1))
            .toList();
    return Collections.max(
        shared, Comparator.comparingInt(one -> Collections.frequency(votes, one)));
  }

  KafkaCallResponse joined(ClassicMember member, KafkaGroup round) {
    boolean leads = member.id().equals(round.getLeaderId());
    return KafkaCallResponse.newBuilder()
        .setMemberId(member.id())
        .setGroup(round)
        .addAllMembers(leads ? subscriptions(round.getProtocol()) : List.of())
        .build();
  }

  /** For a leader that has only restarted. An older client is told that it does not lead. */
  static KafkaCallResponse withoutAssigning(
      KafkaCallResponse joined, String oldId, boolean maySkip) {
    KafkaCallResponse.Builder told = joined.toBuilder().setSkipAssignment(maySkip);
    if (!maySkip) {
      told.clearMembers().getGroupBuilder().setLeaderId(oldId);
    }
    return told.build();
  }

  void assign(List<KafkaAssignment> assignments) {
    Map<String, KafkaAssignment> given = new HashMap<>();
    assignments.forEach(one -> given.put(one.getMemberId(), one));
    Set<PartitionId> taken = new HashSet<>();
    byId.forEach(
        (id, one) ->
            one.assign(given.getOrDefault(id, KafkaAssignment.getDefaultInstance()), taken));
  }

  /** What the leader needs to assign. */
  private List<MemberState> subscriptions(String protocol) {
    List<MemberState> rows = new ArrayList<>();
    for (ClassicMember one : byId.values()) {
      var row =
          MemberState.newBuilder().setMemberId(one.id()).setInstanceId(one.row.getInstanceId());
      one.protocols().stream()
          .filter(offered -> offered.getName().equals(protocol))
          .limit(1)
          .forEach(row.getKafkaBuilder()::addProtocols);
      rows.add(row.build());
    }
    return rows;
  }

  /** The longest time that a member may need to join again. */
  long rebalanceTimeoutMs() {
    return byId.values().stream()
        .mapToLong(one -> one.row.getKafka().getRebalanceTimeoutMs())
        .max()
        .orElse(0);
  }

  /** The command that stores the members with their assignments. */
  ConsumerGroupCommand.Builder round(KafkaGroup group, MetadataImage metadata) {
    ConsumerGroupCommand.Builder command = ConsumerGroupCommand.newBuilder();
    CompleteRound.Builder round = command.getCompleteRoundBuilder().setGroup(group);
    byId.values().forEach(one -> round.addMembers(one.row.toBuilder().clearOwned()));
    round.addAllKnownTopics(
        Subscriptions.named(
            metadata, byId.values().stream().flatMap(one -> one.row.getTopicsList().stream())));
    return command;
  }

  /** The stored group with these members. Those that are only joining own nothing. */
  GroupImage describe(GroupImage stored, KafkaGroup group, boolean rebalancing) {
    SortedMap<String, MemberState> rows = new TreeMap<>();
    byId.forEach((id, one) -> rows.put(id, stored.members().getOrDefault(id, one.row)));
    return new GroupImage(stored.state().toBuilder().setKafka(group).build(), rows, rebalancing);
  }
}
