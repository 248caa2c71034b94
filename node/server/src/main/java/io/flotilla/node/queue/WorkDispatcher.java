package io.flotilla.node.queue;

import static java.util.Objects.requireNonNull;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.core.work.WorkChanges;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.Attach;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseEventsResponse;
import io.flotilla.proto.state.v1.Lease;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.WorkCommand;
import io.flotilla.proto.state.v1.WorkProgress;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Failure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Leases the events of one partition to the workers of one group, on the partition's leader.
 *
 * <p>It works in steps. A step takes the requests that have arrived, and builds one command. The
 * workers get their events and results when that is applied, and then the next step may begin. The
 * dispatcher changes its memory while it builds the command. So if the command fails, or its
 * outcome is unknown, the dispatcher must be discarded. The workers then attach to a new one, which
 * starts from the stored rows. Not thread-safe.
 */
public final class WorkDispatcher {
  /** Without other changes, the progress is stored at most this often. */
  private static final long PROGRESS_MS = 1_000;

  /** Scanning stays this far ahead of the requests, so that a response can say if there is more. */
  private static final int READY_AHEAD = 16;

  private record Request(Consumer<LeaseEventsResponse> link, LeaseEventsRequest message) {}

  private final WorkLog log;
  private final KeyQueues keys = new KeyQueues();
  private final ReadyEvents ready = new ReadyEvents(keys);
  private final Offers offers = new Offers(ready);
  private final EventCache events;
  private final Leases leases;
  private final Scanner scanner;
  private final Grants grants;
  private final Deque<Request> requests = new ArrayDeque<>();
  private final Map<Long, Worker> byMember = new LinkedHashMap<>();
  private final Map<Consumer<LeaseEventsResponse>, Worker> byLink = new HashMap<>();
  private final Set<Worker> takers = new LinkedHashSet<>();

  private @Nullable OffsetState row; // null before the first step
  private Map<Lease, Long> startedBeforeMs = Map.of(); // until the first step
  private @Nullable WorkStep inFlight;
  private int answered; // of the first request
  private boolean attaches; // in this step
  private boolean mayLackMembers = true;
  private long proposedMs;
  private long wakeMs;
  private long seenEnd;

  public WorkDispatcher(int partition, WorkLog log, BatchLimits limits) {
    this.log = log;
    this.events = new EventCache(log, limits);
    this.leases = new Leases(ready, log.recoveries());
    this.scanner = new Scanner(log, events, keys, ready, leases);
    this.grants = new Grants(partition, events, keys, ready, leases, offers);
  }

  /** When the time of each lease has started, on the monotonic clock. */
  public Map<Lease, Long> leasesStartedMs() {
    return leases.startedMs();
  }

  /** Takes these times from a discarded dispatcher of this node, before the first step. */
  public void continueLeases(Map<Lease, Long> startedMs) {
    startedBeforeMs = startedMs;
  }

  /**
   * Queues a request for the next step.
   *
   * @param link takes the responses, and identifies one attachment of a worker
   */
  public void receive(Consumer<LeaseEventsResponse> link, LeaseEventsRequest request) {
    requests.add(new Request(link, request));
  }

  /**
   * The members that have leases and are not attached. Their coordinator knows if they are gone.
   */
  public List<Long> absentMembers() {
    if (!mayLackMembers || row == null) {
      return List.of();
    }
    List<Long> absent =
        leases
            .all()
            .map(Lease::getMember)
            .distinct()
            .filter(one -> !byMember.containsKey(one))
            .toList();
    mayLackMembers = !absent.isEmpty();
    return absent;
  }

  /** The group no longer has these members. The next step ends their leases. */
  public void gone(Collection<Long> members) {
    leases.gone(members);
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
   * @return the command to propose; null if there is none
   * @throws FlotillaException if the stored state has changed; the dispatcher must be discarded
   */
  public @Nullable WorkCommand step(long nowMs, long unixMs, long lagMs) {
    PartitionState state = log.state();
    WorkStep step =
        new WorkStep(nowMs, unixMs, lagMs, state.getLogStartOffset(), currentRow(), log.rows());
    events.beginStep(nowMs);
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
    scanner.scan(byMember.isEmpty() ? 0 : wantedEvents(), seenEnd, step);
    scanner.checkFailing(state.getCompaction().getRemovedEvents(), step);
    boolean scansOn = scanner.isStepFull();
    events.beginStep(nowMs); // A long scan must leave room to read what is leased.
    takeRequests(step);
    leases.endLost(byMember, step);
    grants.serve(takers, step);
    offers.offer(byMember.values(), grants.mayLease(), step);
    events.endStep();
    var unused = log.hasCapacityForKeys(keys.bytes());
    boolean more = scansOn || events.isStepFull() || !requests.isEmpty() || !takers.isEmpty();
    wakeMs = more ? nowMs : nextTimer(step);
    return finish(step);
  }

  private OffsetState currentRow() {
    OffsetState stored = log.row();
    if (stored == null
        || !stored.hasWork()
        || (row != null && stored.getWork().getVersion() != row.getWork().getVersion())) {
      throw FlotillaException.notLeader("the work group's state has changed", null);
    }
    return stored;
  }

  /** Stored leases block their keys at once. Those of an earlier generation have no member. */
  private void load(WorkStep step) {
    row = step.row;
    proposedMs = step.nowMs - PROGRESS_MS;
    for (Lease lease : log.rows().leases(step.row)) {
      if (lease.getGeneration() == step.row.getGeneration()
          && keys.add(lease.getOffset(), lease.getKey())) {
        ready.addLeased(lease);
        leases.start(lease, startedBeforeMs.getOrDefault(lease, step.nowMs));
      } else {
        step.released(lease.getOffset());
      }
    }
    startedBeforeMs = Map.of();
  }

  private int wantedEvents() {
    long asked =
        Stream.concat(
                takers.stream().map(one -> one.take),
                requests.stream().map(one -> one.message().getTake()))
            .mapToLong(take -> take == null ? 0 : take.getCount() + take.getExtra())
            .sum();
    int excluded =
        byMember.values().stream().mapToInt(one -> one.excludedKeys.size()).max().orElse(0);
    return (int) Math.min(WorkChanges.LEASES_MAX, asked + offers.idle() + excluded + READY_AHEAD);
  }

  private void takeRequests(WorkStep step) {
    while (!requests.isEmpty() && !step.isFull()) {
      Request next = requests.element();
      LeaseEventsRequest request = next.message();
      if (request.hasAttach() && answered == 0) {
        attach(new Worker(next.link(), request), request.getAttach(), step);
      }
      Worker worker = byLink.get(next.link());
      if (worker != null && !take(worker, request, step)) {
        return;
      }
      answered = 0;
      requests.remove();
    }
  }

  /** Returns false if the step is full before all answers are taken. */
  private boolean take(Worker worker, LeaseEventsRequest request, WorkStep step) {
    while (answered < request.getAnswersCount()) {
      step.response(worker)
          .addAccepted(leases.answer(worker, request.getAnswers(answered++), step));
      if (step.isFull() && answered < request.getAnswersCount()) {
        return false;
      }
    }
    if (request.hasTake()) {
      worker.take = request.getTake();
      worker.excludedKeys.clear();
      worker.excludedKeys.addAll(request.getTake().getExcludedKeysList());
      takers.add(worker);
    }
    if (request.hasTake() || request.getBusy()) {
      offers.replied(worker);
    }
    if (request.getDetach()) {
      detach(worker);
    }
    return true;
  }

  private void attach(Worker worker, Attach attach, WorkStep step) {
    Worker before = byMember.get(worker.member);
    if (attach.getGeneration() != step.row.getGeneration()
        || (before != null && before.epoch > worker.epoch)
        || leases
            .all()
            .anyMatch(one -> one.getMember() == worker.member && one.getEpoch() > worker.epoch)) {
      fence(worker);
      return;
    }
    if (before != null) {
      detach(before);
      fence(before);
    }
    byMember.put(worker.member, worker);
    byLink.put(worker.link, worker);
    offers.add(worker);
    step.response(worker).setAttached(true);
    leases.attach(worker, attach.getHeldList(), step);
    attaches = true;
  }

  private static void fence(Worker worker) {
    var failure =
        Failure.newBuilder()
            .setReason(ErrorReason.ERROR_REASON_MEMBER_FENCED)
            .setMessage(
                "the worker has resumed on another stream, or its group has a" + " new generation");
    worker.link.accept(worker.response().setFailure(failure).build());
  }

  private void detach(Worker worker) {
    byMember.remove(worker.member);
    byLink.remove(worker.link);
    takers.remove(worker);
    offers.remove(worker);
    mayLackMembers = true;
  }

  private @Nullable WorkCommand finish(WorkStep step) {
    WorkProgress progress = progress();
    boolean moved =
        scanner.cursor() > step.work.getScannedOffset()
            || !progress.equals(step.work.getProgress());
    // An attachment is confirmed by a command, which proves that these leases are the newest.
    if (attaches
        || step.hasChanges()
        || scanner.mustStore(step)
        || WorkChanges.hasExpired(step.row, step.logStart)
        || (moved && step.nowMs - proposedMs >= PROGRESS_MS)) {
      attaches = false;
      proposedMs = step.nowMs;
      inFlight = step;
      scanner.store(step);
      return step.command.setProgress(progress).build();
    }
    step.respond();
    return null;
  }

  private WorkProgress progress() {
    long refill = keys.refillFrom();
    long waiting = Math.min(ready.firstUnparked(), scanner.cursor());
    return WorkProgress.newBuilder()
        .setWaitingOffset(refill == KeyQueues.NONE ? waiting : Math.min(waiting, refill))
        .setObstacle(events.problem().isEmpty() ? scanner.limit() : events.problem())
        .build();
  }

  private long nextTimer(WorkStep step) {
    long ms = offers.awaitsReplies() ? Offers.REPLY_MS_MAX : PROGRESS_MS;
    ms = Math.min(ms, ready.nextDueUnixMs() - step.unixMs);
    return Math.min(step.nowMs + ms, leases.checkMs());
  }

  /** The last command was applied, and has left this row. The next step should follow. */
  public void applied(OffsetState after) {
    row = after;
    requireNonNull(inFlight).respond();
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

  /** Whether a worker is attached, or is about to be. */
  public boolean hasWorkers() {
    return !requests.isEmpty() || !byMember.isEmpty();
  }

  /** Whether it can be discarded, since it has no workers and no leases. */
  public boolean isIdle() {
    return inFlight == null && !hasWorkers() && leases.size() == 0;
  }

  /** Tells all workers that their attachments have ended. It must not be used afterwards. */
  public void close(Failure why) {
    List<Worker> all = new ArrayList<>(byMember.values());
    requests.stream()
        .filter(one -> one.message().hasAttach())
        .forEach(one -> all.add(new Worker(one.link(), one.message())));
    all.forEach(worker -> worker.link.accept(worker.response().setFailure(why).build()));
  }
}
