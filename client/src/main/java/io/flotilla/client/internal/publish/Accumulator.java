package io.flotilla.client.internal.publish;

import io.flotilla.client.Event;
import io.flotilla.client.Position;
import io.flotilla.client.ProducerOptions;
import io.flotilla.client.internal.common.Deadlines;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects the events of one partition in batches until these are sent for the first time: one open
 * batch, which takes more events, and before it sealed ones, of which the latest may not be
 * compressed yet. Bounded by the producer's buffer. Guarded by the lock of its {@link
 * PartitionQueue}.
 */
final class Accumulator {

  private final ProducerOptions options;
  private final ProducerContext context;
  private final BatchSizeEstimator room = new BatchSizeEstimator();
  private final ArrayDeque<Batch> sealed = new ArrayDeque<>();
  private List<Batch> uncompressed = new ArrayList<>();
  private @Nullable Batch open;
  private volatile int backlog;

  Accumulator(ProducerOptions options, ProducerContext context) {
    this.options = options;
    this.context = context;
  }

  /** Adds an event to the open batch, or to a new one if it does not fit. */
  Batch add(Event event, long timestamp, int bodySize, CompletableFuture<Position> future) {
    int limit = room.bytes(context.batchBytesLimit(), context.batchBytesMax(), !sealed.isEmpty());
    int itemSize = EventEncoder.itemSize(bodySize);
    if (open != null && !open.fits(itemSize, limit)) {
      seal();
    }
    Batch batch = open == null ? new Batch(System.nanoTime()) : open;
    open = batch;
    batch.add(event, timestamp, bodySize, future);
    batch.reservedBytes += BatchingProducer.cost(bodySize);
    // Full for events like this one: those without a key then go to another partition.
    if (!batch.fits(itemSize, limit)) {
      seal();
    }
    return batch;
  }

  boolean isOpen(Batch batch) {
    return open == batch;
  }

  /** The open batch takes no more events. */
  private void seal() {
    if (open != null) {
      sealed.addLast(open);
      uncompressed.add(open);
      open = null;
    }
  }

  /** Sealed batches when the lock was released last. */
  int backlog() {
    return backlog;
  }

  /**
   * What was sealed since the last call, for the caller to compress. Before it releases the lock.
   */
  List<Batch> takeUncompressed() {
    backlog = sealed.size();
    if (uncompressed.isEmpty()) {
      return List.of();
    }
    List<Batch> taken = uncompressed;
    uncompressed = new ArrayList<>();
    return taken;
  }

  /** Without the lock. Until it is done, no later batch is sent; then it may be. */
  void compress(Batch batch, Runnable done) {
    batch.encode(context.compressor());
    room.compressed(batch.encoded(), context.batchBytesLimit());
    done.run();
  }

  /** The open batch no longer waits for more events. */
  void skipLinger() {
    if (open != null) {
      open.skipLinger = true;
    }
  }

  /**
   * The batch to send next; null when none is due, or it is being compressed.
   *
   * @param idle nothing is in flight: an open batch is due when it has lingered
   */
  @Nullable Batch next(boolean idle) {
    if (sealed.isEmpty() && idle && open != null && isDue(open)) {
      seal();
    }
    Batch first = sealed.peekFirst();
    return first != null && first.isEncoded() ? first : null;
  }

  private boolean isDue(Batch batch) {
    return batch.skipLinger
        || options.linger().isZero()
        || System.nanoTime() - batch.createdNanos >= Deadlines.nanos(options.linger());
  }

  /** The batch that {@link #next} gave has been sent. */
  void removeFirst() {
    sealed.removeFirst();
  }

  /** Puts batches back before all others, in their order. */
  void putBack(List<Batch> batches) {
    for (int i = batches.size() - 1; i >= 0; i--) {
      sealed.addFirst(batches.get(i));
    }
  }

  void forEach(Consumer<Batch> action) {
    sealed.forEach(action);
    if (open != null) {
      action.accept(open);
    }
  }

  /** Removes the oldest batches while the condition holds. */
  void removeWhile(Predicate<Batch> condition, Consumer<Batch> removed) {
    if (open != null && condition.test(open)) {
      seal();
    }
    Batch first = sealed.peekFirst();
    while (first != null && condition.test(first)) {
      sealed.removeFirst();
      removed.accept(first);
      first = sealed.peekFirst();
    }
  }
}
