package io.flotilla.client.internal.publish;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.Position;
import io.flotilla.client.ProducerOptions;
import io.flotilla.client.internal.common.Deadlines;
import io.flotilla.client.internal.connection.Backoff;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.client.internal.connection.ServerRoute;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.PublishBatch;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes one partition's batches in order, each exactly once, or fails their futures. Called by
 * user threads, gRPC threads and the timer. Its lock guards all fields and the batches. Futures
 * complete outside it. A thread that seals a batch compresses it unlocked, then wakes the queue.
 *
 * <pre>
 *   open ──full, or nothing in flight──▶ sealed  ──numbered, sent──▶ unacked ──Ack──▶ done
 *                                           ▲                          │
 *                                           └── new session ───────────┤ refused or lost:
 *                                                                      ▼ send nothing until every
 *                                             same numbers again ◀── answer is in, then recover
 * </pre>
 *
 * <p>A batch gets its sequences when it is first sent and keeps them on retries, so the cluster
 * detects duplicates. The rules:
 *
 * <ul>
 *   <li><b>Order.</b> {@code unacked} is in sequence order and holds at most five batches, as many
 *       as the cluster tracks. Until a session's first Ack in this partition only one batch is in
 *       flight, because a partition accepts any first sequence from an unknown producer.
 *   <li><b>Retriable error</b> (no leader, throttled), or <b>lost</b>: later batches are rejected
 *       with SEQUENCE_GAP or lost too. When all responses are in, all batches are resent with the
 *       same sequences to the current leader, the first one alone. Lost batches are then {@code
 *       uncertain}.
 *   <li><b>Permanent error</b>: the batch's futures fail, which leaves a gap. If nothing is in
 *       flight and no later batch is uncertain, later batches are renumbered to close it. Otherwise
 *       they are resent unchanged. SEQUENCE_GAP then proves that they are not written, and they
 *       move to a new session. (Sequences must not be reused while an old copy could still arrive:
 *       it would be accepted after the renumbered batch.)
 *   <li><b>Permanent error, but perhaps written</b> by an earlier attempt: the batch fails as
 *       UNKNOWN. Later batches keep their sequences. If it was written, they are accepted. If not,
 *       SEQUENCE_GAP proves that they are not written, and they move to a new session.
 *   <li><b>Timeout</b> with an unknown result: in-flight and uncertain batches fail as UNKNOWN.
 *       Later batches move to a new session, because the next sequence is unknown.
 *   <li><b>The session</b> changes only while no batch has a sequence.
 * </ul>
 */
final class PartitionQueue {

  final String topic;
  final int partition;
  private final ProducerContext context;
  private final ProducerOptions options;
  private final Completions completions;
  private final Accumulator pending;
  private final Unacked unacked = new Unacked();
  private @Nullable PublishSession session;
  private @Nullable PublishConnection connection;
  private @Nullable CallError lastError;

  private int generationLeast = 1;
  private int failures; // consecutive
  private boolean acknowledged; // the partition has acknowledged a batch of this session
  private boolean draining; // send nothing until nothing is in flight
  private boolean paused; // send nothing until the timer fires

  PartitionQueue(String topic, int partition, ProducerContext context, ProducerOptions options) {
    this.topic = topic;
    this.partition = partition;
    this.context = context;
    this.options = options;
    this.pending = new Accumulator(options, context);
    this.completions = new Completions(topic, partition, context);
  }

  /** Adds an event whose bytes are reserved. True if its batch accepts no more events. */
  boolean append(Event event, long timestamp, int bodySize, CompletableFuture<Position> future) {
    boolean[] batchGone = new boolean[1];
    locked(
        () -> {
          Batch batch = pending.add(event, timestamp, bodySize, future);
          if (options.linger().isZero()) {
            pump();
          } else if (batch.eventCount() == 1) { // Sent after the linger time, or when full.
            context.later(this::wake, Deadlines.nanos(options.linger()) / 1_000_000 + 1);
          }
          batchGone[0] = !pending.isOpen(batch);
        });
    return batchGone[0];
  }

  /** The number of batches that wait for earlier ones to be acknowledged. Takes no lock. */
  int backlog() {
    return pending.backlog();
  }

  /** Skips linger. Returns futures that complete when all events so far have a result. */
  List<CompletableFuture<Void>> flush() {
    List<CompletableFuture<Void>> done = new ArrayList<>();
    locked(
        () -> {
          unacked.all().forEach(batch -> done.add(batch.done));
          pending.forEach(batch -> done.add(batch.done));
          pending.skipLinger();
          pump();
        });
    return done;
  }

  /** Tries to send. Called when there is window space or a session, or linger has ended. */
  void wake() {
    locked(this::pump);
  }

  void onAck(PublishConnection from, Batch batch, long firstOffset, boolean duplicate) {
    locked(
        () -> {
          if (batch.on == from) { // otherwise it has already failed as UNKNOWN
            unacked.answered(batch);
            written(batch, firstOffset, duplicate);
            recover();
          }
        });
  }

  void onReject(PublishConnection from, Batch batch, CallError error) {
    locked(
        () -> {
          if (batch.on == from) {
            unacked.answered(batch);
            lastError = error;
            rejected(from, batch, error);
            recover();
          }
        });
  }

  void onLost(PublishConnection from, CallError error) {
    locked(
        () -> {
          lastError = error;
          draining |= unacked.lost(from);
          if (connection == from) {
            connection = null;
            if (error.is(ErrorReason.ERROR_REASON_PRODUCER_FENCED)) {
              fenced(from, error, null);
            } else if (error.retryable() || error.serverFault()) {
              pause(from.route(), error);
            } else {
              failEverything(error);
            }
          }
          recover();
        });
  }

  /** Fails all batches with the given error, because this producer can no longer write. */
  void fail(CallError error) {
    locked(() -> failEverything(error));
  }

  /** Fails the batches that have timed out. Called by the timer. */
  void expire(long nowNanos) {
    locked(
        () -> {
          if (unacked.any(batch -> batch.inDoubt() && context.expired(batch, nowNanos))) {
            abandon(completions.timedOut(true, lastError));
          }
          Batch head = unacked.head();
          while (unacked.inFlight() == 0 && head != null && context.expired(head, nowNanos)) {
            unacked.removeUnwritten(head);
            completions.failed(head, completions.timedOut(false, lastError));
            head = unacked.head();
          }
          pending.removeWhile(
              batch -> context.expired(batch, nowNanos),
              batch -> completions.failed(batch, completions.timedOut(false, lastError)));
          recover();
        });
  }

  /** Runs a change under the lock that guards all fields; compresses and completes outside it. */
  private void locked(Runnable change) {
    List<Batch> sealed;
    List<Runnable> callbacks;
    synchronized (this) {
      change.run();
      sealed = pending.takeUncompressed();
      callbacks = completions.take();
    }
    try {
      sealed.forEach(batch -> pending.compress(batch, this::wake));
    } finally {
      Callbacks.run(callbacks);
    }
  }

  // ---- below: called with the lock held ----

  private void pump() {
    while (!draining
        && !paused
        && unacked.inFlight() < (acknowledged && failures == 0 ? options.inFlightBatches() : 1)) {
      Batch repeat = unacked.nextRepeat();
      Batch batch = repeat == null ? pending.next(unacked.isEmpty()) : repeat;
      if (batch == null) {
        return;
      }
      PublishSession as = session();
      PublishConnection to = as == null ? null : connection(as);
      if (to == null) {
        return;
      }
      if (repeat == null) {
        unacked.number(batch);
      }
      switch (to.offer(this, batch, request(batch))) {
        case SENT -> sent(batch, repeat != null);
        case GONE -> connection = null;
        case WAIT -> {
          return;
        }
      }
    }
  }

  private PublishBatch.Builder request(Batch batch) {
    return PublishBatch.newBuilder()
        .setTopic(topic)
        .setPartition(partition)
        .setFirstSequence(batch.firstSequence)
        .setEncoded(batch.encoded())
        .setTraceparent(batch.traceparent);
  }

  private void sent(Batch batch, boolean again) {
    if (again) {
      unacked.sentAgain();
    } else {
      pending.removeFirst();
      unacked.sentFirst(batch);
    }
    context.counters().sent(batch.encoded().getPayload().size(), batch.sent);
    batch.sent = true;
    batch.gap = false;
  }

  /** The session to use; null while a new one is being requested. */
  private @Nullable PublishSession session() {
    if (unacked.isEmpty()) {
      PublishSession newest = context.session();
      if (newest == null || newest.generation() < generationLeast) {
        context.requestSession(this, generationLeast);
        return null;
      }
      if (!newest.equals(session)) {
        session = newest;
        connection = null;
        acknowledged = false;
        unacked.clear();
      }
    }
    return session;
  }

  /** The stream to use; null if it must change but responses are still outstanding. */
  private @Nullable PublishConnection connection(PublishSession as) {
    ServerRoute best = context.topology().route(topic, partition);
    PublishConnection now = connection;
    boolean leave = now == null || now.gone() || (best.direct() && !best.equals(now.route()));
    if (unacked.inFlight() > 0) {
      return leave ? null : now;
    }
    if (now == null || leave || !best.equals(now.route())) {
      now = context.connect(best, as);
      connection = now;
    }
    return now;
  }

  private void rejected(PublishConnection from, Batch batch, CallError error) {
    boolean tooOld = error.is(ErrorReason.ERROR_REASON_DUPLICATE_TOO_OLD);
    if (tooOld && batch.uncertain) {
      written(batch, Position.OFFSET_UNKNOWN, true);
    } else if (tooOld || error.is(ErrorReason.ERROR_REASON_SEQUENCE_GAP)) {
      // A batch that was never in doubt is no duplicate: another batch used its sequence.
      batch.gap = true;
      draining = true;
    } else if (error.is(ErrorReason.ERROR_REASON_PRODUCER_FENCED)) {
      fenced(from, error, batch);
    } else if (error.retryable()) {
      batch.uncertain |= error.outcomeUnknown();
      draining = true;
      pause(from.route(), error);
    } else {
      failRejected(batch, error);
    }
  }

  /** Called after a response. Recovers from errors once nothing is in flight, then sends more. */
  private void recover() {
    if (unacked.inFlight() == 0) {
      draining = false;
      Batch head = unacked.head();
      if (!unacked.closeGap() && head != null && head.gap) {
        requeue(unacked.clear());
      }
    }
    pump();
  }

  /** Requeues batches that are certainly not written. They get new sequence numbers. */
  private void requeue(List<Batch> unwritten) {
    unwritten.forEach(Batch::settleAsUnwritten);
    pending.putBack(unwritten);
    PublishSession old = session;
    if (old != null) {
      generationLeast = Math.max(generationLeast, old.generation() + 1);
    }
    session = null;
    draining = false;
  }

  /** Fails the batches that may have been written, and abandons the session. */
  private void abandon(FlotillaClientException why) {
    List<Batch> unwritten = new ArrayList<>();
    for (Batch batch : unacked.clear()) {
      if (batch.inDoubt()) {
        batch.on = null;
        completions.failed(batch, why);
      } else {
        unwritten.add(batch);
      }
    }
    requeue(unwritten);
  }

  private void failRejected(Batch batch, CallError error) {
    if (error.code() == Status.Code.NOT_FOUND
        || error.is(ErrorReason.ERROR_REASON_WRONG_TOPIC_INCARNATION)) {
      context.topology().forget(topic);
    }
    draining = true;
    if (batch.uncertain || error.outcomeUnknown()) {
      unacked.removeUnknown(batch);
      completions.failed(batch, error.toException(Kind.UNKNOWN, error.message(), List.of()));
    } else {
      unacked.removeUnwritten(batch);
      completions.failed(batch, error.toException());
    }
  }

  private void fenced(PublishConnection from, CallError error, @Nullable Batch batch) {
    PublishSession newest = context.session();
    if (newest == null || newest.generation() == from.session().generation()) {
      completions.add(() -> context.failAll(error)); // Before any future completes.
      failEverything(error);
    } else if (batch != null && !batch.uncertain) {
      // Fenced by this producer's own next epoch, which another partition needed.
      batch.gap = true;
      draining = true;
    } else {
      abandon(error.toException(Kind.UNKNOWN, error.message(), List.of()));
    }
  }

  private void failEverything(CallError error) {
    abandon(error.toException(Kind.UNKNOWN, error.message(), List.of()));
    pending.removeWhile(batch -> true, batch -> completions.failed(batch, error.toException()));
  }

  private void pause(ServerRoute asked, CallError error) {
    boolean newLeader = context.correct(topic, partition, asked, error, ++failures);
    if (!paused && !newLeader) {
      paused = true;
      context.later(() -> locked(this::resume), Backoff.pauseMs(failures, error));
    }
  }

  private void resume() {
    paused = false;
    pump();
  }

  private void written(Batch batch, long firstOffset, boolean duplicate) {
    unacked.removeWritten(batch);
    failures = 0;
    acknowledged = true;
    completions.written(batch, firstOffset, duplicate);
  }
}
