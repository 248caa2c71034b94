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
 * Collects the events of one partition in batches until these are first sent. New events go into
 * the one open batch. Sealed batches accept no more events and wait in a queue. The newest of them
 * may still be uncompressed. Bounded by the producer's buffer. Guarded by the lock of its {@link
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
    context.counters().accepted.increment();
    batch.add(event, timestamp, bodySize, limit, future);
    batch.reservedBytes += BatchingProducer.cost(bodySize);
    // No similar event fits. Once the batch is sealed, keyless events go to another partition.
    if (!batch.fits(itemSize, limit)) {
      seal();
    }
    return batch;
  }

  boolean isOpen(Batch batch) {
    return open == batch;
  }

  /** Seals the open batch, so that it accepts no more events. */
  private void seal() {
    if (open != null) {
      sealed.addLast(open);
      uncompressed.add(open);
      open = null;
    }
  }

  /** The number of sealed batches when the lock was last released. */
  int backlog() {
    return backlog;
  }

  /** The batches sealed since the last call, for the caller to compress. Call before unlocking. */
  List<Batch> takeUncompressed() {
    backlog = sealed.size();
    if (uncompressed.isEmpty()) {
      return List.of();
    }
    List<Batch> taken = uncompressed;
    uncompressed = new ArrayList<>();
    return taken;
  }

  /** Compresses a batch without the lock. No later batch is sent until this has finished. */
  void compress(Batch batch, Runnable done) {
    batch.encode(context.compressor());
    room.compressed(batch.encoded(), context.batchBytesLimit());
    done.run();
  }

  /** Stops the open batch from waiting for more events. */
  void skipLinger() {
    if (open != null) {
      open.skipLinger = true;
    }
  }

  /**
   * The batch to send next; null if none is due or it is still being compressed.
   *
   * @param idle true if nothing is in flight; an open batch is then due after the linger time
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

  /** Removes the batch that {@link #next} returned, after it was sent. */
  void removeFirst() {
    sealed.removeFirst();
  }

  /** Puts batches back at the front of the queue, in their order. */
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
