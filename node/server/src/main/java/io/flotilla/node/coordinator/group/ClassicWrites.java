package io.flotilla.node.coordinator.group;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.RemovalReason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The proposals of a {@link ClassicGroup}. One write is in flight at a time, so they are applied in
 * order, whichever users they are charged to. Confined to flotilla-coordinator.
 */
final class ClassicWrites {
  private static final Logger LOG = LoggerFactory.getLogger(ClassicWrites.class);

  private final String group;
  private final GroupShard shard;
  private final Runnable wake;

  /** The answers to members that left, by id. They wait for the removal. */
  private final Map<String, CompletableFuture<KafkaCallResponse>> leaving = new HashMap<>();

  boolean inFlight;

  /** No removal is proposed before this time. */
  long retryMs = Long.MIN_VALUE;

  ClassicWrites(String group, GroupShard shard, Runnable wake) {
    this.group = group;
    this.shard = shard;
    this.wake = wake;
  }

  /** Completes when the stored group no longer has the member. */
  CompletableFuture<KafkaCallResponse> left(String memberId) {
    return leaving.computeIfAbsent(memberId, id -> new CompletableFuture<>());
  }

  /** Removes the stored members that are not among these. */
  void retain(Set<String> memberIds) {
    Map<String, MemberState> gone = new HashMap<>(shard.members(group));
    gone.keySet().removeAll(memberIds);
    for (String id : List.copyOf(leaving.keySet())) {
      if (!gone.containsKey(id)) {
        Objects.requireNonNull(leaving.remove(id)).complete(KafkaCallResponse.getDefaultInstance());
      }
    }
    if (!gone.isEmpty() && shard.nowMs() >= retryMs) {
      var removals = gone.values().stream().map(row -> shard.remove(group, row, reason(row)));
      await(CompletableFuture.allOf(removals.toArray(CompletableFuture<?>[]::new)));
    }
  }

  /** Whether no other members are stored, or about to be. */
  boolean hasOnly(Set<String> memberIds) {
    return !inFlight && memberIds.containsAll(shard.members(group).keySet());
  }

  private RemovalReason reason(MemberState row) {
    return leaving.containsKey(row.getMemberId())
        ? RemovalReason.REMOVAL_REASON_LEFT
        : RemovalReason.REMOVAL_REASON_EXPIRED;
  }

  void await(CompletableFuture<?> write) {
    inFlight = true;
    var unused =
        write.whenComplete(
            (done, fault) -> {
              inFlight = false;
              if (fault != null) {
                LOG.warn(
                    "could not store members consumerGroup={}: {}",
                    group,
                    GroupShard.rejection(fault).getMessage());
                retryMs = shard.nowMs() + GroupShard.RETRY_MS;
              }
              wake.run();
            });
  }

  boolean isIdle() {
    return !inFlight && leaving.isEmpty();
  }

  void abandon(FlotillaException why) {
    leaving.values().forEach(one -> one.completeExceptionally(why));
    leaving.clear();
  }
}
