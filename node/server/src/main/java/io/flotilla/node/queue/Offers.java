package io.flotilla.node.queue;

import io.flotilla.proto.internal.v1.Offer;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides which workers hear of ready events. A worker asks each leader only for what it has room
 * for, and gets an answer at once. If that says that there is no more, it waits for an offer. Only
 * as many workers get one as there are events. Confined to the dispatcher.
 */
final class Offers {
  /** An offer without a reply goes to another worker, too. */
  static final long REPLY_MS_MAX = 50;

  /** If no worker has finished its events for an exclusive lease, one more is asked to. */
  private static final long DRAIN_MS_MAX = 5_000;

  private final ReadyEvents ready;
  private final Set<Worker> waiting = new LinkedHashSet<>();
  private final Map<Worker, Long> offeredMs = new LinkedHashMap<>();
  private final Set<Worker> draining = new LinkedHashSet<>();
  private long drainedMs;

  Offers(ReadyEvents ready) {
    this.ready = ready;
  }

  /** A new worker waits. */
  void add(Worker worker) {
    waiting.add(worker);
  }

  /** The worker asks for events, or will when it has room. */
  void replied(Worker worker) {
    waiting.remove(worker);
    offeredMs.remove(worker);
  }

  void remove(Worker worker) {
    replied(worker);
    draining.remove(worker);
  }

  /** The workers that may be idle. */
  int idle() {
    return waiting.size() + offeredMs.size();
  }

  boolean awaitsReplies() {
    return !offeredMs.isEmpty();
  }

  /** Responds to a worker's request. */
  void taken(Worker worker, boolean wasAlone, boolean mayLease, WorkStep step) {
    if (wasAlone && draining.remove(worker)) {
      drainedMs = step.nowMs;
    }
    Offer offer = Offer.OFFER_UNSPECIFIED;
    if (draining.contains(worker)) {
      offer = Offer.OFFER_ALONE;
    } else if (mayLease && hasEvents(worker)) {
      offer = Offer.OFFER_EVENTS;
    } else {
      waiting.add(worker);
    }
    step.offer(worker, offer, true);
  }

  private boolean hasEvents(Worker worker) {
    return ready.first(ready.plain, worker.excludedKeys) != KeyQueues.NONE
        || (worker.policy.getHasDeadLetterTopic() && !ready.deadLetters.isEmpty());
  }

  /** Offers what is left after the requests. */
  void offer(Collection<Worker> attached, boolean mayLease, WorkStep step) {
    offeredMs.values().removeIf(ms -> step.nowMs - ms >= REPLY_MS_MAX);
    drain(attached, mayLease ? ready.exclusive.size() : 0, step);
    int wanted = ready.plain.size() + ready.deadLetters.size() - offeredMs.size();
    for (Iterator<Worker> all = waiting.iterator(); mayLease && wanted > 0 && all.hasNext(); ) {
      Worker worker = all.next();
      if (hasEvents(worker)) {
        all.remove();
        offeredMs.put(worker, step.nowMs);
        step.offer(worker, Offer.OFFER_EVENTS, false);
        wanted--;
      }
    }
  }

  /** Asks workers to finish their events, for exclusive leases. Idle ones come first. */
  private void drain(Collection<Worker> attached, int events, WorkStep step) {
    if (events == 0) {
      draining.forEach(worker -> step.offer(worker, Offer.OFFER_EVENTS, false));
      draining.clear();
      drainedMs = step.nowMs;
      return;
    }
    int wanted = Math.max(events - draining.size(), step.nowMs - drainedMs >= DRAIN_MS_MAX ? 1 : 0);
    List<Worker> asked =
        Stream.concat(waiting.stream(), attached.stream())
            .filter(worker -> worker.take == null && !draining.contains(worker))
            .filter(worker -> ready.first(ready.exclusive, worker.excludedKeys) != KeyQueues.NONE)
            .distinct()
            .limit(wanted)
            .toList();
    for (Worker worker : asked) {
      replied(worker);
      draining.add(worker);
      drainedMs = step.nowMs;
      step.offer(worker, Offer.OFFER_ALONE, false);
    }
  }
}
