package io.flotilla.node.simulation.work;

import io.flotilla.node.queue.Receipt;
import io.flotilla.node.queue.Suspects;
import io.flotilla.node.simulation.work.Ledger.Kind;
import io.flotilla.node.simulation.work.World.Fault;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.AnswerKind;
import io.flotilla.proto.internal.v1.GrantedEvent;
import io.flotilla.proto.internal.v1.RetryPolicy;
import io.flotilla.proto.internal.v1.TakeJobsRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A worker's process. It is started again, with another name, after a crash. One thread. */
final class SimWorker {
  private static final Answer EXTEND =
      Answer.newBuilder().setKind(AnswerKind.ANSWER_KIND_EXTEND).build();

  final RetryPolicy policy;
  final SimNode node;
  private final World world;
  private final int concurrency;
  private final int batch;
  private final boolean extendsLeases;

  /** The receipts of all workers. */
  private final List<Receipt> known;

  private final Map<Receipt, Ledger.Grant> running = new LinkedHashMap<>();
  private String name = ""; // empty while it is down
  private int asked;
  private long deliveredMs;

  SimWorker(World world, SimNode node, List<Receipt> known) {
    this.world = world;
    this.node = node;
    this.known = known;
    this.concurrency = world.any(List.of(1, 1, 3, 20));
    this.batch = world.any(List.of(1, 5, 20));
    this.extendsLeases = world.oneIn(2);
    this.policy =
        RetryPolicy.newBuilder()
            .setLeaseMs(world.any(List.of(200, 1_000, 4_000, 10_000)))
            .setMaxAttempts(1 + world.random.nextInt(4))
            .setMinBackoffMs(1 + world.random.nextInt(50))
            .setMaxBackoffMs(50 + world.random.nextInt(200))
            .setHasDeadLetterTopic(world.oneIn(2))
            .build();
    world.after(world.random.nextInt(500), this::start);
  }

  private Ledger ledger(Receipt id) {
    return node.partition(id.partitionId()).ledger;
  }

  private void start() {
    name = "worker-" + world.random.nextInt();
    deliveredMs = world.nowMs;
    ask();
  }

  void crash() {
    if (!name.isEmpty()) {
      world.trace(name, "crashes");
      node.cancel(name);
      name = "";
      asked = 0;
      running.clear();
      world.after(world.random.nextInt(1_000), this::start);
    }
  }

  boolean isIdle() {
    return running.isEmpty();
  }

  /** For how long it has asked for jobs in vain. */
  long idleMs() {
    return asked == 0 ? 0 : world.nowMs - deliveredMs;
  }

  private void ask() {
    deliveredMs = asked == 0 ? world.nowMs : deliveredMs;
    while (asked + running.size() < concurrency) {
      var wanted =
          TakeJobsRequest.newBuilder()
              .setWorker(name)
              .setPolicy(policy)
              .setCount(Math.min(batch, concurrency - asked - running.size()))
              .build();
      asked += wanted.getCount();
      node.receive(new SimNode.Call(wanted, jobs -> received(wanted, jobs)));
    }
  }

  private boolean received(TakeJobsRequest call, List<GrantedEvent> jobs) {
    if (!call.getWorker().equals(name)) {
      return false;
    }
    asked -= call.getCount();
    deliveredMs = world.nowMs;
    if (!world.strikes(Fault.LOSS, 20)) {
      jobs.forEach(job -> begin(SimNode.receipt(job)));
    }
    ask();
    return true;
  }

  private void begin(Receipt id) {
    Ledger.Grant grant = ledger(id).granted(id);
    Ledger.Entry event = ledger(id).at(id.offset());
    grant.running = true;
    running.put(id, grant);
    known.add(id);
    Invariant.FAIR_RETRIES.require(
        points() <= Suspects.WORKER_POINTS, "a worker has too many suspects", event);
    // A handler that outlasts its lease without extending it is not fixed: its job gets parked.
    boolean mayBeLong = world.hasLongJobs && (extendsLeases || !world.handlersAreFixed);
    boolean isLong = mayBeLong && event.offset % 30 == 7 && event.offset < 200;
    world.after(
        world.random.nextInt(isLong ? 15 * policy.getLeaseMs() : 15), () -> finish(id, event));
    extendLater(id);
  }

  /** Only leases that have lasted without a break count. */
  private int points() {
    return running.entrySet().stream()
        .filter(one -> one.getValue().equals(ledger(one.getKey()).at(one.getKey().offset()).grant))
        .map(Map.Entry::getValue)
        .filter(grant -> grant.running && !grant.continued && world.nowMs < grant.safeUntilMs)
        .mapToInt(grant -> grant.lease.getPoints())
        .sum();
  }

  private void extendLater(Receipt id) {
    world.after(
        policy.getLeaseMs() / 2,
        () -> {
          if (extendsLeases && running.containsKey(id)) {
            answer(id, EXTEND);
            extendLater(id);
          }
        });
  }

  private void finish(Receipt id, Ledger.Entry event) {
    Kind kind = world.handlersAreFixed ? Kind.FINE : event.kind;
    if (running.remove(id) == null) {
      return;
    }
    if (kind == Kind.CRASHES) {
      crash();
      return;
    }
    ask();
    if (kind == Kind.FAILS) {
      answer(id, Answer.newBuilder().setKind(AnswerKind.ANSWER_KIND_NACK).build());
    } else if (world.strikes(Fault.HANDLER, 6)) {
      answer(id, anyAnswer());
    } else {
      answer(id, Answer.newBuilder().setKind(AnswerKind.ANSWER_KIND_ACK).build());
    }
  }

  private Answer anyAnswer() {
    Answer.Builder nack = Answer.newBuilder().setKind(AnswerKind.ANSWER_KIND_NACK);
    Answer.Builder answer =
        switch (world.random.nextInt(8)) {
          case 0, 1 -> Answer.newBuilder().setKind(AnswerKind.ANSWER_KIND_ACK);
          case 2 -> Answer.newBuilder().setKind(AnswerKind.ANSWER_KIND_RELEASE);
          case 3 -> nack.setNoRetry(true);
          case 4 -> nack.setBackoffMs(world.random.nextInt(3) * 200);
          default -> nack;
        };
    return answer.build();
  }

  /** Answers a recent lease of any worker, which has usually ended. Or another user tries that. */
  void answerAnything() {
    if (known.isEmpty()) {
      return;
    }
    Receipt id = world.any(known.subList(Math.max(0, known.size() - 10), known.size()));
    if (world.oneIn(4)) {
      node.settle(
          1,
          id,
          anyAnswer(),
          accepted -> Invariant.LEASES_HOLD.require(!accepted, "another user has answered", id));
    } else {
      answer(id, world.oneIn(3) ? EXTEND : anyAnswer());
    }
  }

  private void answer(Receipt id, Answer answer) {
    long sentMs = world.nowMs;
    ledger(id).answered(id, answer);
    node.settle(
        0,
        id,
        answer,
        accepted -> {
          if (accepted && answer.equals(EXTEND)) {
            ledger(id).extended(id, sentMs);
          } else if (accepted && answer.getKind() == AnswerKind.ANSWER_KIND_ACK) {
            ledger(id).confirmed(id);
          }
        });
  }
}
