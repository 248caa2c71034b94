package io.flotilla.node.core.group;

import io.flotilla.node.model.Owners;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.KafkaGroup;
import io.flotilla.proto.state.v1.MemberState;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a consumer group. Immutable and thread-safe.
 *
 * @param members the members, by id
 * @param isRebalancing some partitions are moving from one member to another
 */
public record GroupImage(
    ConsumerGroupState state, SortedMap<String, MemberState> members, boolean isRebalancing) {

  /** The member that a request resumes; null if the caller has none with this session token. */
  public @Nullable MemberState resumedBy(JoinMember join) {
    for (MemberState member : members.values()) {
      if (!member.hasKafka()
          && member.getSessionToken().equals(join.getSessionToken())
          && Owners.mayUse(join.getOwner(), member.getOwner())) {
        return member;
      }
    }
    return null;
  }

  /** The user's member that holds an instance id; null when none does, or the id is empty. */
  public @Nullable MemberState memberByInstance(String instanceId, long owner) {
    return members.values().stream()
        .filter(member -> Member.isInstance(member, instanceId, owner))
        .findFirst()
        .orElse(null);
  }

  /** The next generation for Kafka clients. It is positive, even after an overflow. */
  public static int nextGeneration(KafkaGroup group) {
    return group.getGeneration() % Integer.MAX_VALUE + 1;
  }

  /** Whether the group has members, and has not reached the generation. */
  public boolean hasMembersBefore(long generation) {
    return !members.isEmpty() && state.getGeneration() < generation;
  }
}
