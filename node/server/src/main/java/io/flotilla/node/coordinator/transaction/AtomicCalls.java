package io.flotilla.node.coordinator.transaction;

import io.flotilla.node.core.transaction.TransactionMachine;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.TransactionNames;
import io.flotilla.proto.internal.v1.CommitAtomic;
import io.flotilla.proto.internal.v1.TransactionCallResponse;
import io.flotilla.proto.state.v1.TransactionState;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Admits the atomic publishes of a coordinator. Each id has one {@link AtomicAttempt} at a time,
 * under a hidden transactional id. Those are used again and again, so that partitions need no row
 * for each call. Nothing here is stored: the next leader aborts what is open, and the caller
 * retries. Confined to flotilla-coordinator.
 */
final class AtomicCalls {
  /**
   * For each user; further calls wait. With all coordinators, this stays below a user's share of a
   * partition's open transactions. Otherwise calls could hold the places that each other need.
   */
  private static final int RUNNING_MAX = 60;

  /**
   * Under overload, all running calls would time out, and so would their retries. So each call that
   * takes this long lowers its user's limit by its weight, and each other call raises it. A call
   * that has waited for another transaction says nothing about the load, and does neither.
   */
  private static final Duration SLOW = Duration.ofMillis(TransactionMachine.CALL_MS_MAX / 2);

  private static final int RUNNING_MIN = 4;

  /** The work follows partitions and bytes. So a call counts once more for this many of either. */
  private static final int WRITES_PER_CALL = 10;

  private static final int BYTES_PER_CALL = 1 << 20;

  private static final Duration RETRY_AFTER = Duration.ofMillis(200);

  private record Call(CommitAtomic request, CompletableFuture<TransactionCallResponse> response) {}

  private static final class User {
    /** The weights of calls by key, oldest first. The limit on unanswered requests bounds them. */
    final Map<String, Integer> waiting = new LinkedHashMap<>();

    int running;
    int limit = RUNNING_MAX;

    void adaptLimit(long callNanos, int weight) {
      int change = callNanos > SLOW.toNanos() ? -weight : 1;
      limit = Math.clamp(limit + change, RUNNING_MIN, RUNNING_MAX);
    }
  }

  private final TransactionShard shard;
  private final Waiters turns;
  private final Waiters pauses;
  private final Map<String, Call> calls = new HashMap<>(); // by owner and id
  private final Map<Long, User> users = new HashMap<>(); // by owner
  private final Map<String, AtomicAttempt> attempts = new HashMap<>(); // by name

  AtomicCalls(TransactionShard shard) {
    this.shard = shard;
    this.turns = new Waiters(shard.context);
    this.pauses = new Waiters(shard.context);
  }

  /** Whether nobody will decide an open transaction of this name. */
  boolean isAbandoned(String name) {
    return TransactionNames.isHidden(name) && !attempts.containsKey(name);
  }

  /** What is added to the timeout of this name's transaction. */
  long transferMs(String name) {
    AtomicAttempt attempt = attempts.get(name);
    return attempt == null ? 0 : attempt.transferMs;
  }

  void follow() {
    turns.failAll();
    pauses.failAll();
  }

  CompletableFuture<TransactionCallResponse> call(long owner, CommitAtomic request) {
    String key = owner + "/" + request.getCall().getId();
    Call running = calls.get(key);
    if (running != null) {
      return running.request.getCall().getHash().equals(request.getCall().getHash())
          ? running.response.thenApply(first -> first.toBuilder().setDuplicate(true).build())
          : running.response.handle((committed, fault) -> {
            throw fault == null
                ? AtomicAttempt.idUsed(request)
                : new FlotillaException(
                    ErrorReason.ERROR_REASON_TRANSACTION_PENDING,
                    "another request with the same id was running");
          });
    }
    if (request.getWritesCount() == 0) {
      return new AtomicAttempt(shard, pauses, owner, "", request).find();
    }
    shard.context.metadata().requireNoStandby();
    if (!shard.context.time().isAgreed()) { // With a wrong clock, ids would expire early.
      throw FlotillaException.notLeader("the nodes have not agreed on the time yet", null);
    }
    CompletableFuture<Void> start = new CompletableFuture<>();
    CompletableFuture<TransactionCallResponse> response =
        start
            .thenCompose(now -> turn(owner, key, weight(request)))
            .thenCompose(user ->
                attempt(owner, user, request, false)
                    .whenComplete((done, fault) ->
                        shard.context.execute(() -> endTurn(owner, user, weight(request)))))
            .whenComplete((done, fault) -> calls.remove(key));
    calls.put(key, new Call(request, response));
    start.complete(null);
    return response;
  }

  private static int weight(CommitAtomic request) {
    return 1
        + request.getWritesCount() / WRITES_PER_CALL
        + request.getSerializedSize() / BYTES_PER_CALL;
  }

  private CompletableFuture<User> turn(long owner, String key, int weight) {
    User user = users.computeIfAbsent(owner, any -> new User());
    if (user.running < user.limit) {
      user.running += weight;
      return CompletableFuture.completedFuture(user);
    }
    user.waiting.put(key, weight);
    return turns
        .await(key, TransactionMachine.CALL_MS_MAX)
        .whenComplete((woken, fault) -> user.waiting.remove(key))
        .thenApply(woken -> {
          if (!woken) {
            throw FlotillaException.throttled(
                "too many atomic publishes wait for the coordinator", RETRY_AFTER);
          }
          return user;
        });
  }

  private void endTurn(long owner, User user, int weight) {
    user.running -= weight;
    while (user.running < user.limit && !user.waiting.isEmpty()) {
      Map.Entry<String, Integer> next = user.waiting.entrySet().iterator().next();
      user.running += next.getValue();
      turns.wake(next.getKey());
    }
    if (user.running == 0) {
      users.remove(owner);
    }
  }

  private CompletableFuture<TransactionCallResponse> attempt(
      long owner, User user, CommitAtomic request, boolean waitsForOffsets) {
    long began = shard.context.time().nanos();
    String name = freeName(owner);
    AtomicAttempt attempt = new AtomicAttempt(shard, pauses, owner, name, request);
    attempts.put(name, attempt);
    return CompletableFuture.completedFuture(waitsForOffsets)
        .thenCompose(attempt::run)
        .whenComplete((done, fault) -> {
          if (!attempt.hasWaited() && !attempt.metPendingOffset()) {
            user.adaptLimit(shard.context.time().nanos() - began, weight(request));
          }
          attempts.remove(name);
          shard.checkTimeout(name);
        })
        .exceptionallyCompose(fault ->
            attempt.metPendingOffset() && !waitsForOffsets
                ? attempt(owner, user, request, true)
                : CompletableFuture.failedFuture(fault));
  }

  /** Skips names that lack markers, so that a partition without a leader delays no other. */
  private String freeName(long owner) {
    for (int slot = 0; ; slot++) {
      String name = TransactionNames.hidden(shard.context.number(), owner, slot);
      TransactionState row = shard.unfinished(name);
      if ((row == null || shard.markers.confirmedNumber(name) == row.getNumber())
          && !attempts.containsKey(name)) {
        return name;
      }
    }
  }
}
