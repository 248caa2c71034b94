package io.flotilla.node.core.group;

import io.flotilla.proto.state.v1.ConsumerGroupState;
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

  /** The member that holds a session token; null when none does. */
  public @Nullable MemberState memberByToken(String token) {
    for (MemberState member : members.values()) {
      if (member.getSessionToken().equals(token)) {
        return member;
      }
    }
    return null;
  }

  /** The member that holds an instance id; null when none does, or the id is empty. */
  public @Nullable MemberState memberByInstance(String instanceId) {
    return members.values().stream()
        .filter(member -> !instanceId.isEmpty() && member.getInstanceId().equals(instanceId))
        .findFirst()
        .orElse(null);
  }

  /** Whether the group has members, and has not reached the generation. */
  public boolean hasMembersBefore(long generation) {
    return !members.isEmpty() && state.getGeneration() < generation;
  }
}
