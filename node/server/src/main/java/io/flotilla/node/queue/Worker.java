package io.flotilla.node.queue;

import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseEventsResponse;
import io.flotilla.proto.internal.v1.RetryPolicy;
import io.flotilla.proto.internal.v1.Take;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A worker that is attached to a dispatcher. Compared by identity. Confined to the dispatcher. */
final class Worker {
  final Consumer<LeaseEventsResponse> link;
  final long member;
  final long epoch;
  final RetryPolicy policy;
  private final long partitionId;

  /** Its request for events that has no response yet. */
  @Nullable Take take;

  /** From its last request. */
  final Set<Long> excludedKeys = new HashSet<>();

  /** The bytes of the events that it gets in this step. */
  int grantedBytes;

  Worker(Consumer<LeaseEventsResponse> link, LeaseEventsRequest first) {
    this.link = link;
    this.member = first.getAttach().getMember();
    this.epoch = first.getEpoch();
    this.policy = first.getAttach().getPolicy();
    this.partitionId = first.getPartitionId();
  }

  /** Its next request will name this key, unless it has answered the expired lease by then. */
  void exclude(long key) {
    if (key != Hashes.NO_KEY) {
      excludedKeys.add(key);
    }
  }

  LeaseEventsResponse.Builder response() {
    return LeaseEventsResponse.newBuilder().setPartitionId(partitionId).setEpoch(epoch);
  }
}
