package io.flotilla.node.controller;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.CreateTopic;
import io.flotilla.proto.state.v1.DeleteTopic;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.TopicOutcome;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Queues creations and deletions of topics. Proposes one command at a time, so that each sees the
 * result of all earlier ones. Requests that arrive meanwhile are batched in the next command.
 * Thread-safe; futures complete on the JDK's common pool.
 */
final class TopicCommandQueue {

  private static final int WAITING_MAX = 20_000;
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);
  private static final Duration ANSWER_MAX = Duration.ofSeconds(30);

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

    private void answer(TopicOutcome outcome) {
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
  private final ArrayDeque<Change> waiting = new ArrayDeque<>(); // guarded by this
  private boolean proposing; // guarded by this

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

  void add(List<Change> changes) {
    synchronized (this) { // guards waiting
      if (waiting.size() + changes.size() > WAITING_MAX) {
        throw FlotillaException.throttled(
            waiting.size() + " topics are waiting to be created or deleted", RETRY_AFTER);
      }
      waiting.addAll(changes);
    }
    pump();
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
            .orTimeout(ANSWER_MAX.toMillis(), TimeUnit.MILLISECONDS) // Or the queue could hang.
            .whenCompleteAsync((outcome, fault) -> answered(next, outcome, fault));
  }

  private synchronized List<Change> next() { // guards waiting and proposing
    List<Change> next = new ArrayList<>();
    long bytes = 0;
    Change first = proposing ? null : waiting.peek();
    while (first != null
        && (next.isEmpty()
            || (bytes + first.bytes() <= bytesMax
                && (first.created == null) == (next.get(0).created == null)))) {
      bytes += first.bytes();
      next.add(waiting.remove());
      first = waiting.peek();
    }
    proposing |= !next.isEmpty();
    return next;
  }

  private void answered(
      List<Change> changes, @Nullable MetadataOutcome outcome, @Nullable Throwable fault) {
    synchronized (this) { // guards proposing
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
        changes.get(i).answer(outcome.getTopics(i));
      }
    }
  }
}
