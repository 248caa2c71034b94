package io.flotilla.node.queue;

import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.AnswerKind;
import io.flotilla.proto.internal.v1.LeaseId;
import io.flotilla.proto.state.v1.Attempts;
import io.flotilla.proto.state.v1.Lease;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The leases of a group in a partition, and how they end. Their times run on this node's monotonic
 * clock. Confined to the dispatcher.
 */
final class Leases {
  /** All leases are checked together, so not more often than this. */
  private static final long CHECK_MS_MIN = 20;

  private record Running(Lease lease, long endMs) {}

  private final Map<Long, Running> byOffset = new LinkedHashMap<>();
  private final Set<Long> goneMembers = new HashSet<>();
  private final ReadyEvents ready;
  private final int recoveries;
  private long checkMs = Long.MAX_VALUE;

  Leases(ReadyEvents ready, int recoveries) {
    this.ready = ready;
    this.recoveries = recoveries;
  }

  int size() {
    return byOffset.size();
  }

  boolean has(long offset) {
    return byOffset.containsKey(offset);
  }

  Stream<Lease> all() {
    return byOffset.values().stream().map(Running::lease);
  }

  /** When {@link #endLost} has something to do. */
  long checkMs() {
    return checkMs;
  }

  LeaseId id(Lease lease) {
    return LeaseId.newBuilder()
        .setOffset(lease.getOffset())
        .setNumber(lease.getNumber())
        .setRecoveries(recoveries)
        .setKey(lease.getKey())
        .setExclusive(lease.getExclusive())
        .build();
  }

  /** When the time of each lease has started. */
  Map<Lease, Long> startedMs() {
    Map<Lease, Long> started = new HashMap<>();
    byOffset
        .values()
        .forEach(one -> started.put(one.lease(), one.endMs() - one.lease().getDurationMs()));
    return started;
  }

  /** Starts a lease's time. */
  void start(Lease lease, long nowMs) {
    byOffset.put(lease.getOffset(), new Running(lease, nowMs + lease.getDurationMs()));
    checkMs = Math.min(checkMs, nowMs + lease.getDurationMs());
  }

  /** The lease that an id names, if the worker has it. */
  private @Nullable Lease find(Worker worker, LeaseId id) {
    Running running = byOffset.get(id.getOffset());
    Lease lease = running == null ? null : running.lease();
    return lease != null
            && lease.getMember() == worker.member
            && lease.getNumber() == id.getNumber()
            && id.getRecoveries() == recoveries
        ? lease
        : null;
  }

  /** Releases the member's leases that never reached it, and names those that it has lost. */
  void attach(Worker worker, List<LeaseId> held, WorkStep step) {
    Set<Long> kept = new HashSet<>();
    for (LeaseId id : held) {
      if (find(worker, id) == null) {
        step.response(worker).addExpired(id);
      } else {
        kept.add(id.getOffset());
      }
    }
    all()
        .filter(lease -> lease.getMember() == worker.member && !kept.contains(lease.getOffset()))
        .toList()
        .forEach(lease -> end(lease, null, step));
  }

  /** Applies an answer. Returns whether it is accepted. */
  boolean answer(Worker worker, Answer answer, WorkStep step) {
    LeaseId id = answer.getLease();
    Lease lease = find(worker, id);
    if (lease == null) {
      return answer.getKind() == AnswerKind.ANSWER_KIND_ACK
          && id.getRecoveries() == recoveries
          && step.isSettled(id.getOffset());
    }
    switch (answer.getKind()) {
      case ANSWER_KIND_ACK -> {
        byOffset.remove(id.getOffset());
        step.acked(lease);
        ready.settled(id.getOffset(), step);
      }
      case ANSWER_KIND_NACK ->
          end(
              lease,
              RetryRules.failed(step.attempts(id.getOffset()), lease, answer, step.latestUnixMs),
              step);
      case ANSWER_KIND_LEAVE ->
          end(
              lease,
              lease.getDeadLetter()
                  ? null
                  : RetryRules.begun(step.attempts(id.getOffset()), "its worker has left"),
              step);
      case ANSWER_KIND_RELEASE, ANSWER_KIND_UNSPECIFIED, UNRECOGNIZED -> end(lease, null, step);
    }
    return true;
  }

  /** Ends a lease and leaves its event open. Without attempts, that is a release. */
  private void end(Lease lease, @Nullable Attempts attempts, WorkStep step) {
    byOffset.remove(lease.getOffset());
    if (attempts == null) {
      step.released(lease.getOffset());
    } else {
      step.failed(lease.getOffset(), attempts);
    }
    ready.add(lease.getOffset(), step);
  }

  /** The coordinator no longer has these members. */
  void gone(Collection<Long> members) {
    goneMembers.addAll(members);
    checkMs = members.isEmpty() ? checkMs : Long.MIN_VALUE;
  }

  /** Ends the leases whose time is over, or whose member is gone. */
  void endLost(Map<Long, Worker> attached, WorkStep step) {
    if (step.nowMs < checkMs) {
      return;
    }
    long next = Long.MAX_VALUE;
    for (Running running : List.copyOf(byOffset.values())) {
      if (step.isFull()) {
        return;
      }
      Lease lease = running.lease();
      Worker worker = attached.get(lease.getMember());
      if (worker == null && goneMembers.contains(lease.getMember())) {
        lose(lease, "its worker has stopped responding", step);
      } else if (running.endMs() <= step.nowMs) {
        lose(lease, "its lease has expired after " + lease.getDurationMs() + " ms", step);
        if (worker != null) {
          step.response(worker).addExpired(id(lease));
          worker.exclude(lease.getKey());
        }
      } else {
        next = Math.min(next, running.endMs());
      }
    }
    goneMembers.clear();
    checkMs = Math.max(next, step.nowMs + CHECK_MS_MIN);
  }

  private void lose(Lease lease, String why, WorkStep step) {
    end(
        lease,
        RetryRules.lost(step.attempts(lease.getOffset()), lease, why, step.latestUnixMs),
        step);
  }
}
