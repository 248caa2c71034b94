package io.flotilla.node.controller;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.CreateTopic;
import io.flotilla.proto.state.v1.DeleteTopic;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.TopicOutcome;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.task.Slots;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queues creations and deletions of topics. Proposes one command at a time, so that each sees the
 * result of all earlier ones. A user's requests that arrive meanwhile are batched in one command.
 * Users take turns, and each has a share of the queue and of the alterations in flight.
 * Thread-safe; futures complete on the JDK's common pool.
 */
final class TopicCommandQueue {

  private static final int WAITING_MAX = 20_000;

  /** Each is an entry of the metadata log, for which all later entries wait. */
  static final int ALTERATIONS_MAX = 200;

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);
  private static final Duration RESPONSE_MAX = Duration.ofSeconds(30);

  /** The most bytes that a new Raft group adds to a command, including its replica assignment. */
  private static final long GROUP_BYTES = 128;

  /** A topic to create or delete, and the result: its id or an error. */
  static final class Change {
    final @Nullable CreateTopic created;
    final @Nullable DeleteTopic deleted;
    final CompletableFuture<Integer> topicId = new CompletableFuture<>();

    private Change(@Nullable CreateTopic created, @Nullable DeleteTopic deleted) {
      this.created = created;
      this.deleted = deleted;
    }

    static Change of(CreateTopic topic) {
      return new Change(topic, null);
    }

    static Change of(DeleteTopic topic) {
      return new Change(null, topic);
    }

    private long bytes() {
      return created != null
          ? created.getSerializedSize() + GROUP_BYTES * created.getPartitions()
          : deleted != null ? deleted.getSerializedSize() : 0;
    }

    private void respond(TopicOutcome outcome) {
      if (outcome.getError() == ErrorReason.ERROR_REASON_UNSPECIFIED) {
        topicId.complete(Math.toIntExact(outcome.getTopicId()));
      } else {
        topicId.completeExceptionally(
            new FlotillaException(outcome.getError(), outcome.getMessage()));
      }
    }
  }

  private final Function<List<Change>, CompletableFuture<MetadataOutcome>> proposer;
  private final long bytesMax;
  private final Slots alterations = new Slots(ALTERATIONS_MAX);
  private final Slots slots = new Slots(WAITING_MAX);

  // By user, in the order of their turns. No empty queue.
  @GuardedBy("this")
  private final Map<String, ArrayDeque<Change>> waiting = new LinkedHashMap<>();

  @GuardedBy("this")
  private boolean proposing;

  /**
   * @param proposer proposes changes of one kind; it completes the changes that it rejects, and
   *     removes them from the list
   * @param bytesMax the size limit of one command, which must fit in an entry of the metadata log
   */
  TopicCommandQueue(
      Function<List<Change>, CompletableFuture<MetadataOutcome>> proposer, long bytesMax) {
    this.proposer = proposer;
    this.bytesMax = bytesMax;
  }

  void add(List<Change> changes, String user) {
    if (changes.isEmpty()) {
      return;
    }
    if (!slots.tryAcquire(user, changes.size())) {
      throw FlotillaException.throttled(
          slots.used() + " topics are waiting to be created or deleted", RETRY_AFTER);
    }
    synchronized (this) {
      waiting.computeIfAbsent(user, any -> new ArrayDeque<>()).addAll(changes);
    }
    pump();
  }

  /** Proposes a change of an existing topic immediately, if the user's share has capacity. */
  CompletableFuture<MetadataOutcome> alter(
      String user, Supplier<CompletableFuture<MetadataOutcome>> propose) {
    if (!alterations.tryAcquire(user)) {
      throw FlotillaException.throttled(
          alterations.used() + " changes of topics are in progress", RETRY_AFTER);
    }
    return CompletableFuture.completedFuture(propose)
        .thenCompose(Supplier::get)
        .whenComplete((outcome, fault) -> alterations.release(user));
  }

  private void pump() {
    List<Change> next = next();
    if (next.isEmpty()) {
      return;
    }
    CompletableFuture<MetadataOutcome> proposed;
    try {
      proposed = proposer.apply(next);
    } catch (RuntimeException e) {
      proposed = CompletableFuture.failedFuture(e);
    }
    var unused =
        proposed
            .orTimeout(RESPONSE_MAX.toMillis(), TimeUnit.MILLISECONDS) // Or the queue could hang.
            .whenCompleteAsync(
                (outcome, fault) -> answered(next, outcome, fault), ForkJoinPool.commonPool());
  }

  private synchronized List<Change> next() {
    List<Change> next = new ArrayList<>();
    if (proposing || waiting.isEmpty()) {
      return next;
    }
    String user = waiting.keySet().iterator().next();
    ArrayDeque<Change> own = Objects.requireNonNull(waiting.remove(user));
    long bytes = 0;
    Change first = own.peek();
    while (first != null
        && (next.isEmpty()
            || (bytes + first.bytes() <= bytesMax
                && (first.created == null) == (next.get(0).created == null)))) {
      bytes += first.bytes();
      next.add(own.remove());
      first = own.peek();
    }
    if (first != null) {
      waiting.put(user, own);
    }
    slots.release(user, next.size());
    proposing = true;
    return next;
  }

  private void answered(
      List<Change> changes, @Nullable MetadataOutcome outcome, @Nullable Throwable fault) {
    synchronized (this) {
      proposing = false;
    }
    pump();
    for (int i = 0; i < changes.size(); i++) {
      if (outcome == null) {
        changes
            .get(i)
            .topicId
            .completeExceptionally(fault == null ? new IllegalStateException("no outcome") : fault);
      } else {
        changes.get(i).respond(outcome.getTopics(i));
      }
    }
  }
}
