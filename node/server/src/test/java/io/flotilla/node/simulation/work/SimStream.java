package io.flotilla.node.simulation.work;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.flotilla.node.queue.AckId;
import io.flotilla.node.queue.WorkerWindow;
import io.flotilla.node.simulation.work.World.Fault;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.AnswerKind;
import io.flotilla.proto.internal.v1.Attach;
import io.flotilla.proto.internal.v1.GrantedEvent;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseEventsResponse;
import io.flotilla.proto.internal.v1.Offer;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A worker's stream on its node: it runs a window as WorkCall and LeaderLinks do. It never polls,
 * so a message that the window or a dispatcher forgets is missed for good. One thread.
 */
final class SimStream implements WorkerWindow.Output {
  /** One attachment, with both of its ends. */
  private final class Link implements Consumer<LeaseEventsResponse> {
    final SimPartition partition;
    final SimLeader leader;
    final World.Pipe up = world.new Pipe();
    final World.Pipe down = world.new Pipe();
    SimLeader.@Nullable Running dispatcher;

    Link(SimPartition partition) {
      this.partition = partition;
      this.leader = partition.leader;
    }

    void arrive(LeaseEventsRequest request) {
      world.trace(SimStream.this, "asks", partition.id, request);
      dispatcher = request.hasAttach() ? leader.attach(this, request) : dispatcher;
      if (dispatcher != null) {
        dispatcher.receive(this, mutated(request.toBuilder()));
      }
    }

    private LeaseEventsRequest mutated(LeaseEventsRequest.Builder request) {
      if (world.mutant == Mutant.ATTACHMENT_OMITS_ITS_LEASES && request.hasAttach()) {
        request.getAttachBuilder().clearHeld();
      }
      for (Answer.Builder answer : request.getAnswersBuilderList()) {
        Ledger.Grant present = partition.ledger.at(answer.getLease().getOffset()).grant;
        if (world.mutant == Mutant.NACK_HAS_NO_BACKOFF) {
          answer.setBackoffMs(0);
        } else if (world.mutant == Mutant.ANSWER_NAMES_ONLY_THE_OFFSET && present != null) {
          answer.getLeaseBuilder().setNumber(present.lease.getNumber());
        }
      }
      return request.build();
    }

    @Override
    public void accept(LeaseEventsResponse response) {
      boolean isOffer = !response.getTaken() && response.getOffer() == Offer.OFFER_EVENTS;
      if (world.mutant != Mutant.OFFERS_ARE_LOST || !isOffer) {
        down.send(() -> receive(this, response));
      }
    }

    void detach() {
      arrive(LeaseEventsRequest.newBuilder().setDetach(true).build());
    }

    /** Each end learns of it at its own time. */
    void cut() {
      up.broken = true;
      down.broken = true;
      world.after(world.random.nextInt(300), this::detach);
      world.after(world.random.nextInt(300), () -> lost(this));
    }
  }

  private final World world;
  private final SimWorker worker;
  private final long member;
  private final int resumes;
  private final WorkerWindow window;
  private final World.Pipe fromWorker;
  private final World.Pipe toWorker;
  private final Map<Long, Link> links = new LinkedHashMap<>();
  private final Set<AckId> deadLetters = new HashSet<>();
  private final ListMultimap<AckId, AnswerKind> awaited = ArrayListMultimap.create();
  private boolean flushDue;
  private boolean leaves;
  private boolean closed;

  SimStream(World world, SimWorker worker, long member, int resumes, Collection<AckId> inProgress) {
    this.world = world;
    this.worker = worker;
    this.member = member;
    this.resumes = resumes;
    this.window = new WorkerWindow(worker.concurrency, resumes, this);
    this.fromWorker = world.new Pipe();
    this.toWorker = world.new Pipe();
    inProgress.forEach(id -> window.resume(id, world.nowMs));
    worker.partitions.forEach(one -> world.after(world.delayMs(), () -> attach(one)));
  }

  private void attach(SimPartition partition) {
    if (!closed) {
      links.put(partition.id.toLong(), new Link(partition));
      var attach = Attach.newBuilder().setMember(member).setGeneration(world.generation);
      window.attach(partition.id.toLong(), attach.setPolicy(worker.policy), world.nowMs);
    }
  }

  private boolean isCurrent(Link link) {
    return link.equals(links.get(link.partition.id.toLong()));
  }

  private void lost(Link link) {
    if (isCurrent(link)) {
      links.remove(link.partition.id.toLong());
      link.up.send(link::detach);
      window.detach(link.partition.id.toLong(), world.nowMs);
      world.after(1 + world.random.nextInt(50), () -> attach(link.partition));
      flushSoon();
    }
  }

  private void receive(Link link, LeaseEventsResponse response) {
    if (!isCurrent(link)) {
      return;
    }
    world.trace(this, "hears", link.partition.id, response);
    if (response.getFailure().getReason() == ErrorReason.ERROR_REASON_MEMBER_FENCED) {
      close();
      toWorker.send(worker::resume);
    } else if (response.hasFailure()) {
      lost(link);
    } else {
      window.receive(response, world.nowMs);
      flushSoon();
    }
  }

  /** Breaks a link. If it leads to an old leader, the node may notice that instead. */
  void breakALink() {
    if (!links.isEmpty()) {
      Link link = world.any(List.copyOf(links.values()));
      if (link.leader.equals(link.partition.leader)) {
        link.cut();
      } else {
        lost(link);
      }
    }
  }

  void answer(AckId id, Answer answer) {
    fromWorker.send(
        () -> {
          awaited.put(id, answer.getKind());
          window.answer(id, answer.toBuilder(), true, world.nowMs);
          flushSoon();
        });
  }

  void leave() {
    fromWorker.send(
        () -> {
          leaves = true;
          window.leave(deadLetters::contains, world.nowMs);
          flushSoon();
        });
  }

  /** The worker no longer listens. Its node goes on until it notices. */
  void abandon(long noticedAfterMs) {
    toWorker.broken = true;
    world.after(noticedAfterMs, this::close);
  }

  private void close() {
    closed = true;
    links.values().forEach(link -> link.up.send(link::detach));
    links.clear();
  }

  private void flushSoon() {
    if (!flushDue) {
      flushDue = true;
      world.after(0, this::flush);
    }
  }

  private void flush() {
    flushDue = false;
    if (closed) {
      return;
    }
    window.flush(worker.takesMax, world.nowMs);
    if (leaves && window.held() == 0 && window.isQuiet()) {
      world.members.remove(member);
      close();
    }
  }

  @Override
  public void toLeader(LeaseEventsRequest request) {
    Link link = requireNonNull(links.get(request.getPartitionId()));
    link.up.send(() -> link.arrive(request));
  }

  @Override
  public void leased(long partitionId, List<GrantedEvent> events) {
    Ledger ledger = worker.ledger(partitionId);
    for (GrantedEvent event : events) {
      AckId id = AckId.of(partitionId, event.getLease());
      Ledger.Grant grant = ledger.granted(id, member);
      Invariant.NOTHING_IS_LOST.require(
          event.getEvent().getEvent().getValue().toStringUtf8().equals("" + id.offset()),
          "another event is delivered",
          id);
      if (event.getDeadLetter()) {
        deadLetters.add(id);
        world.after(world.delayMs(), () -> publish(id, ledger.at(id.offset())));
      } else {
        toWorker.send(() -> worker.begin(requireNonNull(AckId.parse(id.text())), grant));
      }
    }
  }

  /** A publish that fails may have succeeded. */
  private void publish(AckId id, Ledger.Entry event) {
    boolean fails = world.strikes(Fault.DEAD_LETTER, 2);
    event.hasDeadLetter |= !fails || world.oneIn(3);
    boolean acks = !fails || world.mutant == Mutant.FAILED_DEAD_LETTER_IS_SETTLED;
    Answer.Builder answer =
        Answer.newBuilder()
            .setKind(acks ? AnswerKind.ANSWER_KIND_ACK : AnswerKind.ANSWER_KIND_NACK)
            .setNoRetry(fails && world.oneIn(5));
    deadLetters.remove(id);
    window.answer(id, answer, false, world.nowMs);
    flushSoon();
  }

  @Override
  public void results(List<AckId> ids, boolean accepted) {
    for (AckId id : ids) {
      if (awaited.get(id).remove(0) == AnswerKind.ANSWER_KIND_ACK && accepted) {
        worker.ledger(id.partitionId()).confirmed(id);
      }
      toWorker.send(() -> worker.hasResult(id));
    }
  }

  @Override
  public void expired(List<AckId> ids) {
    for (AckId id : ids) {
      Ledger.Grant present = worker.ledger(id.partitionId()).at(id.offset()).grant;
      Invariant.LEASES_HOLD.require(
          present == null
              || present.lease.getNumber() != id.number()
              || present.lease.getMember() != member,
          "a lease that holds is reported as expired",
          id);
    }
  }

  @Override
  public String toString() {
    return "stream " + member + "/" + resumes;
  }
}
