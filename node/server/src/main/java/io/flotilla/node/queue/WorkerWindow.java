package io.flotilla.node.queue;

import static java.util.Objects.requireNonNull;

import com.google.common.math.IntMath;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.AnswerKind;
import io.flotilla.proto.internal.v1.Attach;
import io.flotilla.proto.internal.v1.GrantedEvent;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseEventsResponse;
import io.flotilla.proto.internal.v1.Offer;
import io.flotilla.proto.internal.v1.Take;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A worker's leases, on the node that serves it. It asks the partitions in turn for as many events
 * as the worker has room for, and passes its answers on. An answer is repeated after each new
 * attachment until it has a result. The worker never has two events of one key. Not thread-safe.
 */
public final class WorkerWindow {
  /** The most requests for events without a response. */
  public static final int TAKES_MAX = 16;

  private static final int ANSWERS_A_REQUEST = 2_000;

  /** Takes the window's messages. It must not call the window back. */
  public interface Output {
    void toLeader(LeaseEventsRequest request);

    /** Events to deliver, or to copy to the dead-letter topic. Each needs an answer. */
    void leased(long partitionId, List<GrantedEvent> events);

    void results(List<AckId> ids, boolean accepted);

    void expired(List<AckId> ids);
  }

  private final int concurrency;
  private final Output output;
  private final Map<Long, WorkerPartition> partitions = new LinkedHashMap<>();
  private final Set<WorkerPartition> offering = new LinkedHashSet<>();
  private final Set<WorkerPartition> wantAlone = new LinkedHashSet<>();
  private final Set<WorkerPartition> changed = new LinkedHashSet<>();
  private final Prefetch prefetch = new Prefetch();
  private long epoch;
  private int held;
  private int pending;
  private int takes;
  private int asked;
  private boolean takesAlone;
  private @Nullable AckId exclusive;
  private boolean mayPrefetch;
  private boolean stopped;

  /**
   * @param resumeCount higher for each stream of the member
   */
  public WorkerWindow(int concurrency, int resumeCount, Output output) {
    this.concurrency = concurrency;
    this.epoch = (long) resumeCount << Integer.SIZE;
    this.output = output;
  }

  /** The membership is a new one, so its resumes count from 1. Call it before any attachment. */
  public void newMember() {
    epoch = 0;
  }

  /** The events that have no answer. */
  public int held() {
    return held;
  }

  /** The answers that have no result. */
  public int pending() {
    return pending;
  }

  /** Whether no response of a leader is needed any more. */
  public boolean isQuiet() {
    return pending == 0 && takes == 0;
  }

  private WorkerPartition partition(long id, long nowMs) {
    return partitions.computeIfAbsent(id, any -> new WorkerPartition(id, nowMs));
  }

  /** Adds an event that the worker has from an earlier stream. Call it before any attachment. */
  public void resume(AckId id, long nowMs) {
    hold(partition(id.partitionId(), nowMs), id);
  }

  private void hold(WorkerPartition partition, AckId id) {
    if (partition.held.putIfAbsent(id, false) == null) {
      partition.keys.add(id.key());
      held++;
      exclusive = id.exclusive() ? id : exclusive;
    }
  }

  /** Attaches the worker to a partition's leader. Returns the attachment's epoch. */
  public long attach(long partitionId, Attach.Builder attach, long nowMs) {
    WorkerPartition partition = partition(partitionId, nowMs);
    detach(partitionId, nowMs);
    partition.epoch = ++epoch;
    partition.askedMs = nowMs;
    output.toLeader(partition.request().setAttach(attach.addAllHeld(partition.leases())).build());
    return epoch;
  }

  /** An attachment has ended. Its further responses are ignored. */
  public void detach(long partitionId, long nowMs) {
    WorkerPartition partition = partition(partitionId, nowMs);
    partition.detachedMs = partition.confirmed ? nowMs : partition.detachedMs;
    partition.epoch = 0;
    partition.confirmed = false;
    partition.mayHaveLeases |= partition.take != null;
    endTake(partition);
    setOffer(partition, Offer.OFFER_UNSPECIFIED);
    while (!partition.sent.isEmpty()) {
      partition.unsent.addFirst(partition.sent.removeLast());
    }
  }

  /** Gives up all other partitions. Their leases count as expired. */
  public void retain(Set<Long> partitionIds, long nowMs) {
    for (WorkerPartition partition : List.copyOf(partitions.values())) {
      if (!partitionIds.contains(partition.id)) {
        detach(partition.id, nowMs);
        partition.mayHaveLeases = false;
        results(partition.unsent, Collections.nCopies(partition.unsent.size(), false));
        expire(partition, List.copyOf(partition.held.keySet()));
        if (partition.held.isEmpty()) {
          partitions.remove(partition.id);
        }
      }
    }
  }

  /** For how long a partition's leader has owed a response. */
  public long silentMs(long partitionId, long nowMs) {
    WorkerPartition partition = partition(partitionId, nowMs);
    return partition.awaitsResponse() ? nowMs - partition.askedMs : 0;
  }

  /** For how long the worker may have had leases in a partition, and no attachment to it. */
  public long cutOffMs(long partitionId, long nowMs) {
    WorkerPartition partition = partition(partitionId, nowMs);
    boolean hasLeases =
        partition.mayHaveLeases || !partition.held.isEmpty() || !partition.unsent.isEmpty();
    return hasLeases && !partition.confirmed ? nowMs - partition.detachedMs : 0;
  }

  /** Frees the room of an event that is answered, in a partition that the worker no longer has. */
  public void forget(AckId id) {
    WorkerPartition partition = partitions.get(id.partitionId());
    if (partition != null && partition.epoch == 0) {
      var unused = free(partition, id);
    }
  }

  private boolean free(WorkerPartition partition, AckId id) {
    if (partition.held.remove(id) == null) {
      return false;
    }
    partition.keys.remove(id.key());
    held--;
    exclusive = id.equals(exclusive) ? null : exclusive;
    return true;
  }

  /**
   * Queues an answer.
   *
   * @param reported whether the worker gets the result
   */
  public void answer(AckId id, Answer.Builder answer, boolean reported, long nowMs) {
    WorkerPartition partition = partition(id.partitionId(), nowMs);
    if (free(partition, id)) {
      if (answer.getKind() != AnswerKind.ANSWER_KIND_RELEASE) {
        prefetch.finished(nowMs);
        mayPrefetch = true;
      }
      if (partition.confirmed && partition.offer == Offer.OFFER_UNSPECIFIED) {
        setOffer(partition, Offer.OFFER_EVENTS); // The key's next event comes in the same command.
      }
    }
    queue(partition, id, answer, reported);
  }

  private void queue(WorkerPartition partition, AckId id, Answer.Builder answer, boolean reported) {
    partition.unsent.add(
        new WorkerPartition.Pending(id, answer.setLease(id.lease()).build(), reported));
    pending++;
    changed.add(partition);
  }

  /** Takes no more events. Those that are on their way are released. */
  public void stop() {
    stopped = true;
  }

  /** Gives up the events that have no answer, except the dead letters that are being published. */
  public void leave(Predicate<AckId> isDeadLetter, long nowMs) {
    stop();
    partitions.values().stream()
        .flatMap(partition -> partition.held.keySet().stream())
        .filter(isDeadLetter.negate())
        .toList()
        .forEach(
            id ->
                answer(
                    id, Answer.newBuilder().setKind(AnswerKind.ANSWER_KIND_LEAVE), false, nowMs));
  }

  /** Takes a leader's response, unless it has a failure. */
  public void receive(LeaseEventsResponse response, long nowMs) {
    WorkerPartition partition = partitions.get(response.getPartitionId());
    if (partition == null || partition.epoch != response.getEpoch()) {
      return;
    }
    if (response.getAttached()) {
      partition.confirmed = true;
      partition.mayHaveLeases = false;
    }
    results(partition.sent, response.getAcceptedList());
    expire(
        partition,
        response.getExpiredList().stream().map(id -> AckId.of(partition.id, id)).toList());
    if (response.getTaken()) {
      taken(partition, response, nowMs);
    } else if (response.getOffer() != Offer.OFFER_UNSPECIFIED) {
      setOffer(partition, response.getOffer());
      partition.owesReply = true;
    }
    partition.askedMs = nowMs;
    changed.add(partition);
  }

  private void results(Deque<WorkerPartition.Pending> answers, List<Boolean> accepted) {
    List<AckId> good = new ArrayList<>();
    List<AckId> late = new ArrayList<>();
    for (boolean isAccepted : accepted) {
      WorkerPartition.Pending answer = answers.remove();
      pending--;
      if (answer.reported()) {
        (isAccepted ? good : late).add(answer.id());
      }
    }
    if (!good.isEmpty()) {
      output.results(good, true);
    }
    if (!late.isEmpty()) {
      output.results(late, false);
    }
  }

  private void expire(WorkerPartition partition, List<AckId> ids) {
    List<AckId> news = ids.stream().filter(id -> partition.held.replace(id, false, true)).toList();
    if (!news.isEmpty()) {
      output.expired(news);
    }
  }

  private void taken(WorkerPartition partition, LeaseEventsResponse response, long nowMs) {
    if (response.getEventsCount() > 0) {
      prefetch.leasedAfter(nowMs - partition.takenMs);
    } else if (requireNonNull(partition.take).getCount() == 0) {
      mayPrefetch = false; // Other workers are idle.
    }
    endTake(partition);
    // An answer after the request may have made an event ready, or have ended an expired lease.
    if (response.getOffer() != Offer.OFFER_UNSPECIFIED || partition.offer == Offer.OFFER_ALONE) {
      setOffer(partition, response.getOffer());
    }
    List<GrantedEvent> events = new ArrayList<>();
    for (GrantedEvent event : response.getEventsList()) {
      AckId id = AckId.of(partition.id, event.getLease());
      boolean overtakes = id.key() != Hashes.NO_KEY && partition.keys.contains(id.key());
      if (stopped || (overtakes && !event.getDeadLetter())) {
        queue(partition, id, Answer.newBuilder().setKind(AnswerKind.ANSWER_KIND_RELEASE), false);
      } else {
        hold(partition, id);
        events.add(event);
      }
    }
    if (!events.isEmpty()) {
      output.leased(partition.id, events);
    }
  }

  private void endTake(WorkerPartition partition) {
    Take take = partition.take;
    if (take != null) {
      partition.take = null;
      takes--;
      asked -= take.getCount() + take.getExtra();
      takesAlone = false;
    }
  }

  private void setOffer(WorkerPartition partition, Offer offer) {
    partition.offer = offer;
    var unused = offer == Offer.OFFER_EVENTS ? offering.add(partition) : offering.remove(partition);
    unused = offer == Offer.OFFER_ALONE ? wantAlone.add(partition) : wantAlone.remove(partition);
  }

  /**
   * Sends the answers, and asks for events.
   *
   * @param takesMax 0 to {@link #TAKES_MAX}
   */
  public void flush(int takesMax, long nowMs) {
    if (!stopped && exclusive == null && !takesAlone && takes < takesMax) {
      if (wantAlone.isEmpty()) {
        take(takesMax, nowMs);
      } else if (held == 0 && takes == 0) {
        send(wantAlone.iterator().next(), Take.newBuilder().setCount(1).setAlone(true), nowMs);
        takesAlone = true;
      }
    }
    List.copyOf(changed).forEach(partition -> send(partition, null, nowMs));
  }

  private void take(int takesMax, long nowMs) {
    int ahead = prefetch.events(nowMs);
    List<WorkerPartition> next =
        offering.stream().filter(one -> one.take == null).limit(takesMax - takes).toList();
    for (int i = 0; i < next.size(); i++) {
      int room = Math.max(0, concurrency - held - asked);
      int free = mayPrefetch ? concurrency + ahead - held - asked : room;
      if (room == 0 && free <= ahead / 8) {
        return;
      }
      int count = IntMath.divide(room, next.size() - i, RoundingMode.UP);
      int all = IntMath.divide(free, next.size() - i, RoundingMode.UP);
      send(next.get(i), Take.newBuilder().setCount(count).setExtra(all - count), nowMs);
    }
  }

  private void send(WorkerPartition partition, Take.@Nullable Builder take, long nowMs) {
    changed.remove(partition);
    if (!partition.confirmed
        || (take == null && partition.unsent.isEmpty() && !partition.owesReply)) {
      return;
    }
    partition.askedMs = partition.awaitsResponse() ? partition.askedMs : nowMs;
    LeaseEventsRequest.Builder request = partition.request();
    while (!partition.unsent.isEmpty()) {
      if (request.getAnswersCount() == ANSWERS_A_REQUEST) {
        output.toLeader(request.build());
        request = partition.request();
      }
      partition.sent.add(partition.unsent.element());
      request.addAnswers(partition.unsent.remove().answer());
    }
    if (take != null) {
      partition.take = take.addAllExcludedKeys(partition.expiredKeys()).build();
      partition.takenMs = nowMs;
      takes++;
      asked += take.getCount() + take.getExtra();
      setOffer(partition, Offer.OFFER_UNSPECIFIED);
      request.setTake(partition.take);
    }
    output.toLeader(request.setBusy(partition.owesReply && take == null).build());
    partition.owesReply = false;
  }
}
