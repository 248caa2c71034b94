package io.flotilla.node.broker.work;

import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.proto.internal.v1.ReportWorkersRequest;
import io.flotilla.proto.internal.v1.ReportedWorker;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells a group's coordinator which workers call this node, and so learns the group's topics, its
 * generation, and whether it is paused. A report can create the group, so without callers none is
 * sent. Confined to the serial executor of its {@link ReceiveQueue}.
 */
final class WorkerReports {
  /** How long a worker is listed after its last call. */
  static final int LISTED_MS = 30_000;

  private static final long EVERY_MS = 2_000;
  private static final Duration REPORT_MAX = Duration.ofSeconds(10);

  /** Further workers are served, but need not be listed. */
  private static final int WORKERS_MAX = 1_000;

  private final WorkContext node;
  private final ReportWorkersRequest subject;
  private final Executor serial;
  private final BiConsumer<@Nullable ConsumerGroupState, @Nullable Throwable> onResponse;
  private final Map<String, Long> calledMs = new HashMap<>();
  private final Map<String, ReportedWorker> unreported = new HashMap<>();
  private CompletableFuture<Void> next = new CompletableFuture<>();
  private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
  private boolean hasSent;
  private long dueMs = Long.MIN_VALUE;

  /**
   * @param subject a report without workers
   */
  WorkerReports(
      WorkContext node,
      ReportWorkersRequest subject,
      Executor serial,
      BiConsumer<@Nullable ConsumerGroupState, @Nullable Throwable> onResponse) {
    this.node = node;
    this.subject = subject;
    this.serial = serial;
    this.onResponse = onResponse;
  }

  /** How many workers have called lately, and have not stopped. */
  int workers() {
    return calledMs.size();
  }

  /** Notes a worker for the next report. Returns whether it is new here. */
  boolean called(String worker, String host, int listedMs) {
    boolean fits = calledMs.size() < WORKERS_MAX || calledMs.containsKey(worker);
    if (fits || unreported.isEmpty()) { // Reports must go on, whoever calls.
      unreported.merge(
          worker,
          ReportedWorker.newBuilder().setName(worker).setHost(host).setListedMs(listedMs).build(),
          (old, next) -> old.getListedMs() > next.getListedMs() ? old : next);
    }
    return fits && calledMs.put(worker, WorkContext.nowMs()) == null;
  }

  /** Forgets a worker. Completes when no report that lists it is on its way. */
  CompletableFuture<Void> stopped(String worker) {
    calledMs.remove(worker);
    unreported.remove(worker);
    return last;
  }

  boolean isDue(long nowMs) {
    return last.isDone() && nowMs >= dueMs;
  }

  /** Whether the group may have changed unnoticed, because nobody has called for a while. */
  boolean isOverdue(long nowMs) {
    return isDue(nowMs - EVERY_MS / 4);
  }

  /** Makes the next report due. Completes after its response, or its failure. */
  CompletableFuture<Void> hurry() {
    dueMs = Long.MIN_VALUE;
    return next;
  }

  /** Sends a report that is due, if there were callers. */
  void send(Caller caller, long nowMs) {
    if (unreported.isEmpty()) {
      return;
    }
    calledMs.values().removeIf(ms -> nowMs - ms > LISTED_MS);
    ReportWorkersRequest report =
        subject.getReadOnly()
            ? subject
            : subject.toBuilder().addAllWorkers(unreported.values()).build();
    unreported.clear();
    dueMs = nowMs + EVERY_MS;
    // Only the first one is needed to serve calls. Later ones must soon turn to a new coordinator.
    Duration timeout = hasSent ? Duration.ofMillis(EVERY_MS) : REPORT_MAX;
    hasSent = true;
    last = next;
    next = new CompletableFuture<>();
    var unused =
        node.groups()
            .report(report, RequestContext.of(caller, timeout, serial))
            .whenComplete(
                (group, fault) ->
                    serial.execute(
                        () -> {
                          last.complete(null);
                          onResponse.accept(group, fault);
                        }));
  }
}
