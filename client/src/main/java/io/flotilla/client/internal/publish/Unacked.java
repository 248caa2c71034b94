package io.flotilla.client.internal.publish;

import io.flotilla.client.ProducerOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The unacknowledged batches of one partition, in sequence order, and the next sequence. {@code
 * inFlight ≤ size ≤ 5}. The first {@code inFlight} batches are waiting for a response, except while
 * responses are still arriving after an error. Confined to the lock of its {@link PartitionQueue}.
 *
 * <p>A batch gets its sequences when it is first sent and keeps them on retries, so the cluster
 * detects duplicates. The rules:
 *
 * <ul>
 *   <li><b>Order.</b> The list is in sequence order and holds at most five batches, as many as the
 *       cluster tracks. Until a session's first Ack in this partition only one batch is in flight,
 *       because a partition accepts any first sequence from an unknown producer. The same holds
 *       after a second without an Ack, since producers expire.
 *   <li><b>Retriable error</b> (no leader, throttled), or <b>lost</b>: later batches are rejected
 *       with SEQUENCE_GAP or lost too. When all responses are in, all batches are resent with the
 *       same sequences to the current leader, the first one alone. Lost batches are then {@code
 *       uncertain}.
 *   <li><b>Rejected for some of its events</b>, and certainly not written: once it is first and all
 *       responses are in, it is divided ({@link BatchParts}). The parts take its place, and all
 *       batches are renumbered.
 *   <li><b>Permanent error</b>: the batch's futures fail, which leaves a gap. If nothing is in
 *       flight and no later batch is uncertain, later batches are renumbered to close it. Otherwise
 *       they are resent unchanged. SEQUENCE_GAP then proves that they are not written, and they
 *       move to a new session. (Sequences must not be reused while an old copy could still arrive:
 *       it would be accepted after the renumbered batch.)
 *   <li><b>Permanent error, but perhaps written</b> by an earlier attempt: the batch fails as
 *       UNKNOWN. Later batches keep their sequences. If it was written, they are accepted. If not,
 *       SEQUENCE_GAP proves that they are not written, and they move to a new session.
 *   <li><b>Timeout</b> with an unknown result: in-flight and uncertain batches fail as UNKNOWN.
 *       Later batches move to a new session, because the next sequence is unknown. It has the next
 *       epoch, so a late copy cannot be appended after them.
 *   <li><b>Unknown producer</b>, as after a restore: uncertain batches fail as UNKNOWN, and the
 *       others move to a new session.
 *   <li><b>A duplicate that was never in doubt</b> means that somebody else uses the session. It is
 *       handled like a timeout.
 *   <li><b>The session</b> changes only while no batch has a sequence.
 * </ul>
 */
final class Unacked {

  private static final int NONE = -1;

  /** After this time without an Ack, the partition may have forgotten the producer. */
  private static final long KNOWN_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final List<Batch> batches = new ArrayList<>(ProducerOptions.IN_FLIGHT_BATCHES_MAX);
  private int inFlight;
  private int nextSequence;
  private long writtenNanos;

  /** Whether the partition has recently acknowledged a batch of this session. */
  boolean known;

  /** The first sequence number that is certainly missing. Later ones cannot have been accepted. */
  private int hole = NONE;

  /** The last sequence abandoned with an unknown outcome. Nothing is renumbered while it is set. */
  private int doubt = NONE;

  /** Called regularly. */
  void checkKnown(long nowNanos) {
    known &= nowNanos - writtenNanos < KNOWN_NANOS;
  }

  boolean isEmpty() {
    return batches.isEmpty();
  }

  int inFlight() {
    return inFlight;
  }

  List<Batch> all() {
    return batches;
  }

  boolean any(Predicate<Batch> condition) {
    return batches.stream().anyMatch(condition);
  }

  List<Batch> before(Batch batch) {
    return List.copyOf(batches.subList(0, batches.indexOf(batch)));
  }

  @Nullable Batch head() {
    return batches.isEmpty() ? null : batches.get(0);
  }

  /** The first batch that must be resent; null if there is none. */
  @Nullable Batch nextRepeat() {
    return inFlight < batches.size() ? batches.get(inFlight) : null;
  }

  /** Gives a new batch the sequence number that it has if it is sent now. */
  void number(Batch batch) {
    batch.firstSequence = nextSequence;
  }

  /** Records that a new batch was sent. */
  void sentFirst(Batch batch) {
    batches.add(batch);
    nextSequence = after(batch);
    inFlight++;
  }

  /** Records that the batch from {@link #nextRepeat} was resent. */
  void sentAgain() {
    inFlight++;
  }

  void answered(Batch batch) {
    batch.on = null;
    inFlight--;
  }

  /** Removes a batch that was written. This settles all earlier sequence numbers, too. */
  void removeWritten(Batch batch) {
    batches.remove(batch);
    batches.forEach(later -> later.gap = false); // This batch may have been the missing one.
    known = true;
    writtenNanos = System.nanoTime();
    hole = precedes(hole, batch.firstSequence) ? NONE : hole;
    doubt = precedes(doubt, batch.firstSequence) ? NONE : doubt;
  }

  /**
   * Removes a batch that may have been written. Later batches keep their sequence numbers; their
   * responses will show whether it was.
   */
  void removeUnknown(Batch batch) {
    batches.remove(batch);
    doubt = batch.firstSequence;
  }

  /** Removes a batch that is not written and never will be. It leaves a gap in the sequence. */
  void removeUnwritten(Batch batch) {
    batches.remove(batch);
    if (hole == NONE || precedes(batch.firstSequence, hole)) {
      hole = batch.firstSequence;
    }
  }

  /** Handles the batches in flight on a lost connection. True if there were any. */
  boolean lost(PublishConnection connection) {
    boolean some = false;
    for (Batch batch : batches) {
      if (batch.on == connection) {
        answered(batch);
        batch.uncertain = true;
        some = true;
      }
    }
    return some;
  }

  /** Closes a gap by renumbering the later batches, but only if no old copy can still arrive. */
  boolean closeGap() {
    if (hole == NONE || doubt != NONE || any(batch -> batch.uncertain)) {
      return false;
    }
    nextSequence = hole;
    for (Batch batch : batches) {
      if (precedes(hole, batch.firstSequence)) {
        batch.gap = false;
        batch.firstSequence = nextSequence;
        nextSequence = after(batch);
      }
    }
    hole = NONE;
    return true;
  }

  /** Whether the sequence numbers of all batches may be used again, if the first is not written. */
  boolean canRewind() {
    return hole == NONE && !any(Batch::inDoubt);
  }

  /** Removes and returns all batches. The next batch gets the sequence number of the first. */
  List<Batch> rewind() {
    List<Batch> all = new ArrayList<>(batches);
    nextSequence = all.get(0).firstSequence;
    batches.clear();
    return all;
  }

  /** Resets the sequence, and removes and returns all numbered batches. */
  List<Batch> clear() {
    List<Batch> all = new ArrayList<>(batches);
    batches.clear();
    inFlight = 0;
    nextSequence = 0;
    hole = NONE;
    doubt = NONE;
    known = false;
    return all;
  }

  /** Whether one sequence number was assigned before another, with wraparound. */
  private static boolean precedes(int first, int second) {
    int distance = (second - first) & Integer.MAX_VALUE;
    return first != NONE && distance > 0 && distance < 1 << 30;
  }

  private static int after(Batch batch) {
    return (batch.firstSequence + batch.eventCount()) & Integer.MAX_VALUE;
  }
}
