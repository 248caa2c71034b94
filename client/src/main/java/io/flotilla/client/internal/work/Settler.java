package io.flotilla.client.internal.work;

import io.flotilla.client.internal.connection.CallError;
import io.flotilla.client.internal.connection.RetryPause;
import io.flotilla.client.internal.connection.ServerRoute;
import io.flotilla.client.internal.work.Leases.Lease;
import io.flotilla.proto.v1.SettleRequest;
import io.flotilla.proto.v1.SettleResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Sends a worker's answers and extensions until they have a result. Each partition has calls of its
 * own, so that one without a leader delays no other. Whatever comes during a call goes with the
 * next one. A call that takes long is repeated on another server, since its leases would expire
 * before its deadline. Guarded by the worker's monitor.
 */
final class Settler {
  private static final long EXTEND_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** With an extension for each handler, a request stays within the cluster's limits. */
  private static final int ANSWERS_MAX = 5_000;

  private static final int NACKS_MAX = 100;

  private record Partition(String topic, int number) {
    static Partition of(Lease lease) {
      return new Partition(lease.event.topic(), lease.event.partition());
    }

    @Override
    public String toString() {
      return topic + "-" + number;
    }
  }

  /** What has no result yet, in one partition. */
  private final class Unsettled {
    final Partition partition;
    final Map<Lease, Answer> answers = new LinkedHashMap<>();
    final Set<Lease> extensions = new HashSet<>();
    ServerRoute route = calls.route();
    long nextNanos; // only after a try
    int tries; // since the last response
    int lastCall;

    Unsettled(Partition partition) {
      this.partition = partition;
    }
  }

  private final WorkerCalls calls;
  private final Map<Partition, Unsettled> partitions = new HashMap<>();
  private int unconfirmed;

  Settler(WorkerCalls calls) {
    this.calls = calls;
  }

  void answer(Lease lease, Answer answer) {
    Unsettled unsettled = partitions.computeIfAbsent(Partition.of(lease), Unsettled::new);
    unsettled.extensions.remove(lease);
    unsettled.answers.put(lease, answer);
    unconfirmed++;
  }

  /** Extends the leases that are due. Those that are half due join them, to save calls. */
  void extend(List<Lease> leases, long nowNanos) {
    if (leases.stream().anyMatch(lease -> nowNanos - lease.renewedNanos >= EXTEND_NANOS)) {
      leases.stream()
          .filter(lease -> nowNanos - lease.renewedNanos >= EXTEND_NANOS / 2)
          .forEach(
              lease ->
                  partitions
                      .computeIfAbsent(Partition.of(lease), Unsettled::new)
                      .extensions
                      .add(lease));
    }
  }

  /** Starts the calls that are due. */
  void flush(long nowNanos) {
    for (Unsettled one : List.copyOf(partitions.values())) {
      if (one.tries == 0 || nowNanos - one.nextNanos >= 0) {
        send(one, nowNanos);
      }
    }
  }

  private void send(Unsettled one, long nowNanos) {
    var request = SettleRequest.newBuilder().setGroup(calls.options.group()).setWorker(calls.name);
    List<Lease> extended = List.copyOf(one.extensions);
    extended.forEach(lease -> request.addExtend(lease.receipt));
    List<Lease> answered = new ArrayList<>();
    for (var next : one.answers.entrySet()) {
      if (answered.size() == ANSWERS_MAX || request.getNackCount() == NACKS_MAX) {
        break;
      }
      answered.add(next.getKey());
      next.getValue().addTo(request, next.getKey().receipt);
    }
    ServerRoute route = one.tries++ == 0 ? one.route : calls.cluster.topology().after(one.route);
    int number = ++one.lastCall;
    one.route = route;
    one.nextNanos = nowNanos + Math.min(one.tries, 2) * PATIENCE_NANOS;
    calls.<SettleResponse>call(
        route,
        Leases.TIME,
        (stub, result) -> stub.settle(request.build(), result),
        (response, notices) -> {
          for (Lease lease : extended) {
            one.extensions.remove(lease);
            if (!response.containsRefused(lease.receipt)) {
              lease.renewedNanos = nowNanos;
            } else if (Leases.lose(lease)) {
              notices.expired.add(lease.event);
            }
          }
          answered.forEach(
              lease -> confirmed(one, lease, !response.containsRefused(lease.receipt), notices));
          responded(one, number);
        },
        error -> failed(one, number, error));
  }

  private void confirmed(Unsettled one, Lease lease, boolean accepted, Notices notices) {
    Answer answer = one.answers.remove(lease);
    unconfirmed -= answer == null ? 0 : 1;
    if (answer != null && answer.kind() == Answer.Kind.ACK) {
      (accepted ? notices.acknowledged : notices.expired).add(lease.event);
    }
  }

  private void responded(Unsettled one, int number) {
    calls.problems.succeeded(one.partition);
    one.tries = number == one.lastCall ? 0 : one.tries;
    if (one.answers.isEmpty() && one.extensions.isEmpty()) {
      partitions.remove(one.partition, one);
    }
  }

  private void failed(Unsettled one, int number, CallError error) {
    if (one.tries > 0 && one.equals(partitions.get(one.partition))) {
      if (number == one.lastCall || one.tries > 1) {
        calls.problems.failed(one.partition, one.route, error, error.errorClass());
      }
      if (number == one.lastCall) {
        long pauseNanos = TimeUnit.MILLISECONDS.toNanos(RetryPause.pauseMs(one.tries, error));
        one.nextNanos = System.nanoTime() + Math.min(PATIENCE_NANOS, pauseNanos);
      }
    }
  }

  /** How many answers have no result. */
  int unconfirmed() {
    return unconfirmed;
  }
}
