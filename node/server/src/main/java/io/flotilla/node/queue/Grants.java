package io.flotilla.node.queue;

import static java.util.Objects.requireNonNull;

import io.flotilla.node.core.work.WorkChanges;
import io.flotilla.proto.internal.v1.GrantedEvent;
import io.flotilla.proto.internal.v1.Take;
import io.flotilla.proto.state.v1.Attempts;
import io.flotilla.proto.state.v1.Lease;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.ReceivedEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;

/** Leases ready events to the workers that have asked for some. Confined to the dispatcher. */
record Grants(
    int partition,
    EventCache events,
    KeyQueues keys,
    ReadyEvents ready,
    Leases leases,
    Offers offers) {
  /** A response has about this many bytes of events at most, and at least one event. */
  private static final int RESPONSE_BYTES_MAX = 512 << 10;

  private static final int STEP_BYTES_MAX = 4 << 20;

  /** Headers can be far larger as objects than as bytes, so each counts this much more. */
  private static final int HEADER_BYTES = 32;

  /** Whether a request would get the events that are ready. */
  boolean mayLease() {
    return leases.size() < WorkChanges.LEASES_MAX && !events.isPaused();
  }

  /** Responds to requests, and removes their workers. Those that the step cannot serve remain. */
  void serve(Set<Worker> takers, WorkStep step) {
    List<Worker> served = new ArrayList<>();
    int bytes = 0;
    for (Worker worker : takers) {
      if (bytes >= STEP_BYTES_MAX || step.isFull()) {
        break;
      }
      worker.grantedBytes = 0;
      serve(worker, requireNonNull(worker.take), step);
      if (worker.grantedBytes == 0 && events.isStepFull() && !ready.plain.isEmpty()) {
        break;
      }
      bytes += worker.grantedBytes;
      served.add(worker);
    }
    boolean prefetches = served.size() == takers.size() && offers.idle() == 0;
    for (Worker worker : served) {
      Take take = requireNonNull(worker.take);
      if (prefetches && bytes < STEP_BYTES_MAX && !take.getAlone()) {
        bytes -= worker.grantedBytes;
        var unused = grant(worker, ready.plain, take.getExtra(), step);
        bytes += worker.grantedBytes;
      }
      worker.take = null;
      takers.remove(worker);
      offers.taken(worker, take.getAlone(), mayLease(), step);
    }
  }

  private void serve(Worker worker, Take take, WorkStep step) {
    int left = take.getCount();
    if (take.getAlone() && grant(worker, ready.exclusive, 1, step) > 0) {
      return;
    }
    if (worker.policy.getHasDeadLetterTopic()) {
      left -= grant(worker, ready.deadLetters, left, step);
    }
    var unused = grant(worker, ready.plain, left, step);
  }

  /**
   * Returns the number of new leases. An event is read first, so a failed read costs no attempt.
   */
  @SuppressWarnings("ReferenceEquality") // The sets are told apart by their identity.
  private int grant(Worker worker, NavigableSet<Long> from, int countMax, WorkStep step) {
    boolean deadLetter = from == ready.deadLetters;
    int count = 0;
    while (count < countMax
        && worker.grantedBytes < RESPONSE_BYTES_MAX
        && !step.isFull()
        && mayLease()) {
      long offset = ready.first(from, deadLetter ? Set.of() : worker.excludedKeys);
      EventCache.Span span = offset == KeyQueues.NONE ? null : events.at(offset);
      if (span == null) {
        break;
      }
      from.remove(offset);
      boolean removed = span.firstFrom(offset) != offset;
      Event event = removed ? null : span.event(offset);
      if (removed) {
        step.removed(offset);
        ready.settled(offset, step);
      } else if (event == null) {
        step.failed(offset, RetryRules.unreadable(step.attempts(offset), span.problem()));
        ready.add(offset, step);
      } else {
        var lease =
            Lease.newBuilder().setDeadLetter(deadLetter).setExclusive(from == ready.exclusive);
        lease(worker, lease, span.received(partition, offset, event), step);
        count++;
      }
    }
    return count;
  }

  private void lease(Worker worker, Lease.Builder kind, ReceivedEvent event, WorkStep step) {
    Attempts attempts = step.attempts(event.getOffset());
    kind.setOffset(event.getOffset())
        .setNumber(step.work.getVersion())
        .setMember(worker.member)
        .setEpoch(worker.epoch)
        .setKey(keys.keyOf(event.getOffset()))
        .setGeneration(step.row.getGeneration());
    Lease lease = RetryRules.withPolicy(kind, worker.policy, attempts).build();
    step.leased(lease);
    leases.start(lease, step.nowMs);
    worker.grantedBytes +=
        event.getSerializedSize() + event.getEvent().getHeadersCount() * HEADER_BYTES;
    step.response(worker)
        .addEvents(
            GrantedEvent.newBuilder()
                .setLease(leases.id(lease))
                .setEvent(event)
                .setDeliveries(attempts.getDeliveries())
                .setDeadLetter(lease.getDeadLetter())
                .setReason(lease.getDeadLetter() ? attempts.getReason() : ""));
  }
}
