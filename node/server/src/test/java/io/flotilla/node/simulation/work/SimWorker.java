package io.flotilla.node.simulation.work;

import io.flotilla.node.model.PartitionId;
import io.flotilla.node.queue.AckId;
import io.flotilla.node.simulation.work.Ledger.Kind;
import io.flotilla.node.simulation.work.World.Fault;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.AnswerKind;
import io.flotilla.proto.internal.v1.RetryPolicy;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A worker's process. It is started again after it has crashed or left. One thread. */
final class SimWorker {
  private static final long REMOVED_AFTER_MS = 1_500;

  final List<SimPartition> partitions;
  final int concurrency;
  final int takesMax;
  final RetryPolicy policy;

  private final World world;

  /** The ack ids of all workers. */
  private final List<AckId> known;

  private final Map<AckId, Ledger.Grant> running = new LinkedHashMap<>();
  private final Map<AckId, Answer> withoutResult = new LinkedHashMap<>();
  private @Nullable SimStream stream;
  private long member;
  private int resumes;

  SimWorker(World world, List<SimPartition> partitions, List<AckId> known) {
    this.world = world;
    this.partitions = partitions;
    this.known = known;
    this.concurrency = world.any(List.of(1, 1, 3, 20));
    this.takesMax = world.any(List.of(1, 16, 16));
    this.policy =
        RetryPolicy.newBuilder()
            .setLeaseMs(world.any(List.of(200, 1_000, 4_000)))
            .setMaxAttempts(1 + world.random.nextInt(4))
            .setMinBackoffMs(1 + world.random.nextInt(50))
            .setMaxBackoffMs(50 + world.random.nextInt(200))
            .setHasDeadLetterTopic(world.oneIn(2))
            .build();
    world.after(world.random.nextInt(500), this::join);
  }

  Ledger ledger(long partitionId) {
    return partitions.get(PartitionId.of(partitionId).partition()).ledger;
  }

  private void join() {
    member = world.random.nextInt(Integer.MAX_VALUE);
    world.members.add(member);
    partitions.forEach(one -> one.ledger.joined(member, policy));
    connect();
  }

  private void connect() {
    List<AckId> inProgress = new ArrayList<>(running.keySet());
    inProgress.addAll(withoutResult.keySet());
    stream = new SimStream(world, this, member, resumes++, inProgress);
    withoutResult.forEach(this::send);
  }

  void resume() {
    if (stream != null) {
      stream.abandon(world.random.nextInt(2_000));
      connect();
    }
  }

  /** The coordinator removes it while it works. It joins as a new member. */
  void expel() {
    if (stream != null) {
      world.members.remove(member);
      stream.abandon(world.random.nextInt(2_000));
      join();
    }
  }

  void crash() {
    stop(world.random.nextInt(300));
  }

  void leave() {
    if (stream != null) {
      running.values().forEach(grant -> grant.running = false);
      stream.leave();
      stop(REMOVED_AFTER_MS);
    }
  }

  private void stop(long streamEndsAfterMs) {
    if (stream != null) {
      world.trace(stream, "loses its worker");
      stream.abandon(streamEndsAfterMs);
      stream = null;
      running.clear();
      withoutResult.clear();
      long gone = member;
      world.after(REMOVED_AFTER_MS, () -> world.members.remove(gone));
      world.after(world.random.nextInt(1_000), this::join);
    }
  }

  void breakALink() {
    if (stream != null) {
      stream.breakALink();
    }
  }

  void begin(AckId id, Ledger.Grant grant) {
    Ledger.Entry event = ledger(id.partitionId()).at(id.offset());
    running.forEach(
        (other, its) -> {
          Invariant.KEY_ORDER.require(
              other.partitionId() != id.partitionId()
                  || event.key.isEmpty()
                  || !event.key.equals(ledger(other.partitionId()).at(other.offset()).key),
              "a worker has two events of a key",
              event);
          Invariant.FAIR_RETRIES.require(
              !its.lease.getExclusive() && !grant.lease.getExclusive(),
              "a worker has another event beside an exclusive lease",
              event);
        });
    grant.running = true;
    running.put(id, grant);
    known.add(id);
    int msMax = world.strikes(Fault.HANG, 30) ? 2 * policy.getLeaseMs() : 15;
    world.after(world.random.nextInt(msMax), () -> finish(id, event));
  }

  private void finish(AckId id, Ledger.Entry event) {
    Kind kind = world.handlersAreFixed ? Kind.FINE : event.kind;
    if (!running.containsKey(id)) {
      return;
    }
    if (kind == Kind.CRASHES) {
      crash();
    } else if (kind == Kind.FAILS) {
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

  /** Answers a recent lease of any worker, which has usually ended. */
  void answerAnything() {
    if (!known.isEmpty()) {
      answer(world.any(known.subList(Math.max(0, known.size() - 10), known.size())), anyAnswer());
    }
  }

  private void answer(AckId id, Answer answer) {
    if (running.remove(id) != null) {
      withoutResult.put(id, answer);
    }
    send(id, answer);
  }

  private void send(AckId id, Answer answer) {
    if (stream != null) {
      ledger(id.partitionId()).answered(id, member, answer);
      stream.answer(id, answer);
    }
  }

  void hasResult(AckId id) {
    withoutResult.remove(id);
  }
}
