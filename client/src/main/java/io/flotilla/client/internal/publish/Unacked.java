package io.flotilla.client.internal.publish;

import io.flotilla.client.ProducerOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The unacknowledged batches of one partition, in sequence order, and the next sequence. {@code
 * inFlight ≤ size ≤ 5}. The first {@code inFlight} batches are waiting for a response, except while
 * responses are still arriving after an error. Confined to the lock of its {@link PartitionQueue},
 * whose comment has the rules.
 */
final class Unacked {

  private static final int NONE = -1;

  private final List<Batch> batches = new ArrayList<>(ProducerOptions.IN_FLIGHT_BATCHES_MAX);
  private int inFlight;
  private int nextSequence;

  /** The first sequence number that is certainly missing. Later ones cannot have been accepted. */
  private int hole = NONE;

  /** The last sequence abandoned with an unknown outcome. Nothing is renumbered while it is set. */
  private int doubt = NONE;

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

  /** Resets the sequence, and removes and returns all numbered batches. */
  List<Batch> clear() {
    List<Batch> all = new ArrayList<>(batches);
    batches.clear();
    inFlight = 0;
    nextSequence = 0;
    hole = NONE;
    doubt = NONE;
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
