package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.state.v1.MemberState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What the leader of a coordinator knows of a group of Kafka clients, beyond what is stored.
 * Confined to flotilla-coordinator.
 */
interface LiveGroup {
  /**
   * Whether a member is there.
   *
   * @param node the node that serves it; 0 = it has missed its heartbeats
   */
  record Presence(int node, long expiresInMs) {
    static final Presence NONE = new Presence(0, 0);

    /** Clients send at least two heartbeats in a session timeout. */
    static Presence of(int node, long expiresInMs, int sessionTimeoutMs) {
      return new Presence(expiresInMs * 2 < sessionTimeoutMs ? 0 : node, Math.max(0, expiresInMs));
    }
  }

  /**
   * Catches up with the stored group and the clock.
   *
   * @return when to call it again, by {@link GroupShard#nowMs}; {@code Long.MAX_VALUE} = never
   */
  long advance();

  /** Whether it has no members and nothing in flight, and may be forgotten. */
  boolean isUnused();

  /** Fails all waiting requests. This node no longer leads. */
  void abandon(FlotillaException why);

  /**
   * The join of a classic member. Its sync and its heartbeats follow.
   *
   * @param newId the id for a member that has none in this group; otherwise null
   */
  CompletableFuture<KafkaCallResponse> join(KafkaCallRequest request, @Nullable String newId);

  CompletableFuture<KafkaCallResponse> sync(KafkaCallRequest request);

  void heartbeat(KafkaCallRequest request);

  /** Checks a member's commit. Returns the generation for each partition; 0 = not this member's. */
  List<Long> commit(KafkaCallRequest request, GroupImage stored);

  /**
   * Takes offline partitions from their member until they are back. Clients fetch and commit all
   * their offsets together, so these would stop the others.
   */
  void withhold(MemberState row, List<PartitionId> offline);

  /** The group as its clients see it. */
  GroupImage describe(GroupImage stored);

  /** Whether all members have joined, and wait for the leader's assignments. */
  boolean isCompleting();

  Presence presence(String memberId);

  static FlotillaException unknownMember() {
    return KafkaRefusal.UNKNOWN_MEMBER_ID.because("the group has no such member");
  }

  static FlotillaException otherProtocol(String group) {
    return KafkaRefusal.INCONSISTENT_GROUP_PROTOCOL.because(
        "the members of consumer group \"%s\" use another protocol: stop them all first"
            .formatted(group));
  }

  static FlotillaException rebalancing() {
    return KafkaRefusal.REBALANCE_IN_PROGRESS.because("the group is rebalancing");
  }

  /** Each client tries again after this. */
  static FlotillaException changingProtocol() {
    return FlotillaException.notLeader("the group is changing its protocol", null);
  }
}
