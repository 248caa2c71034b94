package io.flotilla.node.queue;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseId;
import io.flotilla.proto.internal.v1.Offer;
import io.flotilla.proto.internal.v1.Take;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a worker's node knows of one partition. Confined to its {@link WorkerWindow}. */
final class WorkerPartition {
  /**
   * An answer without a result.
   *
   * @param reported whether the worker gets the result
   */
  record Pending(AckId id, Answer answer, boolean reported) {}

  final long id;

  /** The events that have no answer yet, and whether their leases have expired. */
  final Map<AckId, Boolean> held = new LinkedHashMap<>();

  /** Their keys. */
  final Multiset<Long> keys = HashMultiset.create();

  final Deque<Pending> unsent = new ArrayDeque<>();
  final Deque<Pending> sent = new ArrayDeque<>();

  /** Of the present attachment; 0 = there is none. */
  long epoch;

  boolean confirmed;
  Offer offer = Offer.OFFER_UNSPECIFIED;

  /** The leader waits for a reply to its offer. */
  boolean owesReply;

  /** The request for events that has no response yet. */
  @Nullable Take take;

  long takenMs;

  /** Since when a response is awaited. */
  long askedMs;

  /** Since when no attachment was confirmed. */
  long detachedMs;

  /** Whether a request for events has ended without a response, so that it may have leases. */
  boolean mayHaveLeases;

  WorkerPartition(long id, long nowMs) {
    this.id = id;
    this.detachedMs = nowMs;
  }

  boolean awaitsResponse() {
    return epoch != 0 && (!confirmed || take != null || !sent.isEmpty());
  }

  LeaseEventsRequest.Builder request() {
    return LeaseEventsRequest.newBuilder().setPartitionId(id).setEpoch(epoch);
  }

  /** The leases that the worker has, or has answered without a result. */
  List<LeaseId> leases() {
    return Stream.concat(held.keySet().stream(), unsent.stream().map(Pending::id))
        .map(AckId::lease)
        .toList();
  }

  List<Long> expiredKeys() {
    return held.entrySet().stream()
        .filter(one -> one.getValue() && one.getKey().key() != Hashes.NO_KEY)
        .map(one -> one.getKey().key())
        .toList();
  }
}
