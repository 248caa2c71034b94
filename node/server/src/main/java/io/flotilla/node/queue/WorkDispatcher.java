package io.flotilla.node.queue;

import static java.util.Objects.requireNonNull;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.flotilla.batch.BatchLimits;
import io.flotilla.node.core.work.WorkChanges;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.AnswerJobsRequest;
import io.flotilla.proto.internal.v1.AnswerJobsResponse;
import io.flotilla.proto.internal.v1.ReadyJobs;
import io.flotilla.proto.internal.v1.TakeJobsRequest;
import io.flotilla.proto.internal.v1.TakeJobsResponse;
import io.flotilla.proto.internal.v1.WatchJobsResponse;
import io.flotilla.proto.state.v1.Lease;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.WorkCommand;
import io.flotilla.proto.state.v1.WorkProgress;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Failure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Leases the events of one partition to the workers of one group, on the partition's leader.
 *
 * <p>It works in steps. A step takes the requests that have arrived, and builds one command. The
 * workers get their events and results when that is applied, and then the next step may begin. The
 * dispatcher changes its memory while it builds the command. So if the command fails, or its
 * outcome is unknown, the dispatcher must be discarded. Its requests are then repeated on a new
 * one, which starts from the stored rows. Not thread-safe.
 */
public final class WorkDispatcher {
  /** Without other changes, the progress is stored at most this often. */
  private static final long PROGRESS_MS = 1_000;

  /** A node may have thousands of dispatchers without work. New events and calls wake them. */
  private static final long IDLE_MS = 10_000;

  /** Of a longer time between two steps, the rest does not count for the leases. */
  public static final long STEP_GAP_MS_MAX = 2_000;

  /** Takes the result of a request, like a future. */
  public interface Response<T> {
    boolean isDone();

    boolean complete(T value);

    boolean completeExceptionally(Throwable why);
  }

  private record Take(TakeJobsRequest request, Response<TakeJobsResponse> response) {}

  private record Answers(
      long arrivedMs, // on the clock of the leases
      AnswerJobsRequest request,
      AnswerJobsResponse.Builder results,
      Response<AnswerJobsResponse> response) {}

  private final PartitionId partition;
  private final WorkLog log;
  private final ByteString newReceiptKey;
  private final KeyQueues keys = new KeyQueues();
  private final ReadyEvents ready = new ReadyEvents(keys);
  private final EventCache events;
  private final Leases leases;
  private final Scanner scanner;

  // The callers of the requests pay for these.
  private final Deque<Take> takes = new ArrayDeque<>();
  private final Deque<Answers> answers = new ArrayDeque<>();
  private final List<Response<?>> awaitingCommand = new ArrayList<>();
  private final Set<Consumer<WatchJobsResponse>> watchers = new LinkedHashSet<>();

  private @Nullable OffsetState row; // null before the first step
  private Supplier<Map<Lease, Long>> leftBeforeMs; // until the first step
  private @Nullable WorkStep inFlight;
  private @Nullable ReadyJobs reported; // without its version
  private long steppedMs;
  private long proposedMs;
  private long wakeMs;
  private long seenEnd;
  private boolean searches;

  /**
   * @param newReceiptKey {@link Receipt#KEY_BYTES} random bytes; used if the group has no key yet
   * @param leftMs from the previous dispatcher of this leader. Other leases get their full time
   */
  public WorkDispatcher(
      PartitionId partition,
      WorkLog log,
      BatchLimits limits,
      ByteString newReceiptKey,
      Supplier<Map<Lease, Long>> leftMs) {
    this.partition = partition;
    this.log = log;
    this.newReceiptKey = newReceiptKey;
    this.leftBeforeMs = leftMs;
    this.events = new EventCache(log, limits);
    this.leases = new Leases(log, keys, ready);
    this.scanner = new Scanner(log, events, keys, ready, leases);
  }

  /** The time that each lease has left. */
  public Map<Lease, Long> leasesLeftMs() {
    return row == null ? leftBeforeMs.get() : leases.leftMs();
  }

  /** Reports the ready jobs after the next step, and whenever they change. */
  public void watch(Consumer<WatchJobsResponse> watcher) {
    watchers.add(watcher);
    reported = null;
  }

  public void unwatch(Consumer<WatchJobsResponse> watcher) {
    watchers.remove(watcher);
  }

  /** Queues a request for the next step. It is dropped if its response is done before that. */
  public void take(TakeJobsRequest request, Response<TakeJobsResponse> response) {
    while (!takes.isEmpty() && takes.element().response.isDone()) {
      takes.remove();
    }
    takes.add(new Take(request, response));
  }

  /** Like {@link #take}. */
  public void answer(AnswerJobsRequest request, Response<AnswerJobsResponse> response) {
    while (!answers.isEmpty() && answers.element().response.isDone()) {
      answers.remove();
    }
    answers.add(new Answers(leases.clockMs(), request, AnswerJobsResponse.newBuilder(), response));
  }

  /** The batches that {@link WorkLog#read} lacked are there. */
  public void loaded() {
    events.resume();
  }

  /**
   * Does what is possible now. No command may be in flight.
   *
   * @param nowMs a monotonic clock
   * @param unixMs the time that the nodes agree on
   * @param lagMs by how much that time may be behind, because their reports were slow
   * @param serving false while this node refuses calls, so that no lease can be extended
   * @return the command to propose; null if there is none
   * @throws FlotillaException if the stored state has changed; the dispatcher must be discarded
   */
  public @Nullable WorkCommand step(long nowMs, long unixMs, long lagMs, boolean serving) {
    if (row != null && serving) {
      leases.advance(Math.min(nowMs - steppedMs, STEP_GAP_MS_MAX));
    }
    steppedMs = nowMs;
    PartitionState state = log.state();
    WorkStep step =
        new WorkStep(nowMs, unixMs, lagMs, state.getLogStartOffset(), currentRow(), log.rows());
    events.beginScan(nowMs);
    if (row == null) {
      load(step);
    }
    for (long head : keys.headsBelow(step.logStart)) {
      if (!leases.has(head)) {
        ready.settled(head, step);
      }
    }
    ready.addDue(step);
    seenEnd = log.end();
    scanner.scan(hasCallers() ? wantedEvents() : 0, seenEnd, step);
    scanner.checkFailing(state.getCompaction().getRemovedEvents(), step);
    boolean scansOn = scanner.isStepFull();
    boolean awaitsBucket = events.isPaused() && events.problem().isEmpty();
    searches = scansOn || awaitsBucket || scanner.mustStore(step);
    events.beginLeasing();
    var source =
        new Grants.Source(partition.partition(), events, keys, ready, leases, signer(step));
    applyAnswers(source.signer(), step);
    leases.expire(answers.isEmpty() ? leases.clockMs() : answers.element().arrivedMs, step);
    serveTakes(source, step);
    events.endStep();
    log.requireCapacityForKeys(keys.bytes());
    boolean more = scansOn || events.isStepFull() || !answers.isEmpty() || !takes.isEmpty();
    wakeMs = more ? nowMs : nextTimer(step, serving);
    report(readyJobs(source, step));
    return finish(step);
  }

  private Receipt.Signer signer(WorkStep step) {
    ByteString key = step.work.getReceiptKey();
    if (key.isEmpty()) {
      key = newReceiptKey;
      step.command.setReceiptKey(key);
    }
    return new Receipt.Signer(partition.toLong(), log.recoveries(), key);
  }

  private OffsetState currentRow() {
    OffsetState stored = log.row();
    if (stored == null
        || leases.mustRescan()
        || !stored.hasWork()
        || (row != null && stored.getWork().getVersion() != row.getWork().getVersion())) {
      throw FlotillaException.notLeader("the work group's state has changed", null);
    }
    return stored;
  }

  /** Stored leases block their keys at once. */
  private void load(WorkStep step) {
    log.requireCapacityForKeys(step.work.getLeasedEvents() * KeyQueues.HEAD_BYTES);
    row = step.row;
    proposedMs = step.nowMs - PROGRESS_MS;
    Map<Lease, Long> leftMs = leftBeforeMs.get();
    for (Lease lease : log.rows().leases(step.row)) {
      if (keys.add(lease.getOffset(), lease.getKey())) {
        ready.addLeased(lease);
        leases.start(lease, leftMs.getOrDefault(lease, (long) lease.getDurationMs()));
      } else {
        step.released(lease.getOffset());
      }
    }
    leftBeforeMs = Map::of;
  }

  /** Scanning stays ahead of the requests, so that the watchers know if there is more. */
  private int wantedEvents() {
    long asked = takes.stream().mapToLong(one -> one.request.getCount()).sum();
    return (int) Math.min(WorkChanges.LEASES_MAX, asked + ReadyPartitions.PLENTY);
  }

  private void applyAnswers(Receipt.Signer signer, WorkStep step) {
    for (Iterator<Answers> all = answers.iterator(); all.hasNext(); ) {
      Answers next = all.next();
      if (apply(next, signer, step)) {
        all.remove();
        respond(next.response, next.results.build(), step);
      }
    }
  }

  /** Returns false if the rest must wait for the next step. */
  private boolean apply(Answers next, Receipt.Signer signer, WorkStep step) {
    AnswerJobsRequest request = next.request;
    while (next.results.getResultsCount() < request.getAnswersCount()) {
      Answer answer = request.getAnswers(next.results.getResultsCount());
      Receipt receipt = signer.verify(request.getOwner(), answer.getReceipt());
      if (receipt == null || Leases.isOutdated(receipt, step)) {
        next.results.addResults(ErrorReason.ERROR_REASON_RECEIPT_INVALID);
      } else if (leases.mustWait(receipt.offset(), answer.getKind(), step)) {
        return false;
      } else {
        next.results.addResults(
            leases.answer(receipt, answer, step)
                ? ErrorReason.ERROR_REASON_UNSPECIFIED
                : ErrorReason.ERROR_REASON_LEASE_EXPIRED);
      }
    }
    if (request.getAbandonedTake() != 0) {
      if (step.isFull()) {
        return false;
      }
      leases.abandon(request.getAbandonedTake(), step);
      takes.stream()
          .filter(one -> one.request.getId() == request.getAbandonedTake())
          .forEach(one -> one.response.complete(TakeJobsResponse.getDefaultInstance()));
    }
    return true;
  }

  private void serveTakes(Grants.Source source, WorkStep step) {
    for (; !takes.isEmpty() && !step.isFull(); takes.remove()) {
      Take next = takes.element();
      if (next.request.getGeneration() != step.row.getGeneration()) {
        next.response.completeExceptionally(
            FlotillaException.notLeader("the work group has another generation", null));
      } else if (!next.response.isDone()) {
        TakeJobsResponse.Builder granted = new Grants(source, next.request, step).grant();
        if (granted.getEventsCount() > 0) {
          respond(next.response, granted.setReady(readyJobs(source, step)).build(), step);
        } else if (granted.getLargestBytes() == 0 && events.isStepFull()) {
          return;
        } else {
          next.response.complete(granted.build());
        }
      }
    }
  }

  private <T> void respond(Response<T> response, T value, WorkStep step) {
    awaitingCommand.add(response);
    step.whenApplied(() -> response.complete(value));
  }

  private ReadyJobs readyJobs(Grants.Source source, WorkStep step) {
    ReadyJobs.Builder jobs =
        ReadyJobs.newBuilder()
            .setVersion(step.work.getVersion() + (step.needsCommand() ? 1 : 0))
            .setSearching(ready.plain.isEmpty() && searches)
            .putAllUsedPoints(leases.usedPoints());
    if (source.mayLease()) {
      jobs.setJobs(Math.min(ready.plain.size(), ReadyPartitions.PLENTY))
          .setSuspectPoints(source.mayLeaseSuspects() ? ready.fewestPoints() : 0)
          .setDeadLetters(!ready.deadLetters.isEmpty());
    }
    return jobs.build();
  }

  /** This is only a hint, so it need not wait for the command. */
  private void report(ReadyJobs jobs) {
    ReadyJobs content = jobs.toBuilder().clearVersion().build();
    if (!content.equals(reported)) {
      reported = content;
      tell(WatchJobsResponse.newBuilder().setReady(jobs));
    }
  }

  private void tell(WatchJobsResponse.Builder news) {
    WatchJobsResponse response = news.setPartitionId(partition.toLong()).build();
    watchers.forEach(watcher -> watcher.accept(response));
  }

  private @Nullable WorkCommand finish(WorkStep step) {
    WorkProgress progress = progress(step);
    boolean moved =
        scanner.cursor() > step.work.getScannedOffset()
            || !progress.equals(step.work.getProgress());
    if (step.needsCommand()
        || scanner.mustStore(step)
        || WorkChanges.hasExpired(step.row, step.logStart)
        || (moved && step.nowMs - proposedMs >= PROGRESS_MS)) {

      proposedMs = step.nowMs;
      inFlight = step;
      scanner.store(step);
      return step.command.setProgress(progress).build();
    }
    return null;
  }

  private WorkProgress progress(WorkStep step) {
    long refill = keys.refillFrom();
    long waiting = Math.min(ready.firstUnparked(), scanner.cursor());
    // A new dispatcher does not know the keys of stored events yet, so it trusts the last count.
    long expected =
        Math.max(
            step.work.getProgress().getReadyEvents(),
            step.work.getFailingEvents() - step.work.getParkedEvents());
    long unread =
        Longs.min(
            step.work.getScannedOffset() - step.nextOpen(scanner.cursor()),
            step.work.getOpenEvents() - leases.size() - ready.count(),
            Math.max(1, expected - ready.count()));
    long mayBeReady =
        Math.max(
            scanner.limit().isEmpty() ? unread : Math.min(1, unread),
            refill == KeyQueues.NONE ? 0 : 1);
    return WorkProgress.newBuilder()
        .setReadyEvents((int) (ready.count() + mayBeReady))
        .setNextDueUnixMs(ready.nextDueUnixMs() == Long.MAX_VALUE ? 0 : ready.nextDueUnixMs())
        .setWaitingOffset(refill == KeyQueues.NONE ? waiting : Math.min(waiting, refill))
        .setObstacle(events.problem().isEmpty() ? scanner.limit() : events.problem())
        .build();
  }

  private long nextTimer(WorkStep step, boolean serving) {
    boolean idle =
        step.row.getOffset() >= seenEnd
            && events.isEmpty()
            && progress(step).equals(step.work.getProgress());
    long ms = Math.min(idle ? IDLE_MS : PROGRESS_MS, ready.nextDueUnixMs() - step.unixMs);
    return step.nowMs + (serving ? Math.min(ms, leases.checkInMs()) : ms);
  }

  /** The last command was applied, and has left this row. The next step should follow. */
  public void applied(OffsetState after) {
    row = after;
    awaitingCommand.clear();
    requireNonNull(inFlight).applied();
    inFlight = null;
  }

  /** When the next step is due at the latest, on the monotonic clock. */
  public long wakeMs() {
    return wakeMs;
  }

  /** A step is due when the event at this offset is appended; -1 = it has enough to read. */
  public long awaitedOffset() {
    return scanner.cursor() >= seenEnd ? scanner.cursor() : -1;
  }

  /** Whether a node watches it, or waits for a response. */
  public boolean hasCallers() {
    return !watchers.isEmpty() || !takes.isEmpty() || !answers.isEmpty();
  }

  public boolean hasLeases() {
    return leases.size() > 0;
  }

  /** Fails all requests and watches. It must not be used afterwards. */
  public void close(FlotillaException why) {
    awaitingCommand.forEach(response -> response.completeExceptionally(why));
    takes.forEach(one -> one.response.completeExceptionally(why));
    answers.forEach(one -> one.response.completeExceptionally(why));
    var failure = Failure.newBuilder().setReason(why.reason());
    tell(
        WatchJobsResponse.newBuilder()
            .setFailure(failure.setMessage(String.valueOf(why.getMessage()))));
  }
}
