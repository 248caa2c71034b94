package io.flotilla.client.internal.publish;

import io.flotilla.batch.BatchCodec;
import io.flotilla.client.Event;
import io.flotilla.client.Position;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.v1.PublishBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Events of one partition that are sent together. A batch lives from its first event until the
 * response. Events are serialised as they arrive. Confined to the lock of its {@link
 * PartitionQueue}, except while it is compressed.
 */
final class Batch {

  static final int EVENTS_MAX = 10_000;
  private static final int FIRST_BYTES = 512;

  final long createdNanos;
  final List<CompletableFuture<Position>> futures = new ArrayList<>();

  /** Completes, never exceptionally, once all futures of the batch have completed. */
  final CompletableFuture<Void> done = new CompletableFuture<>();

  /** Bytes taken from the buffer budget. */
  long reservedBytes;

  /** Valid only while the batch has a sequence number, that is, while it is unacknowledged. */
  int firstSequence;

  /** The stream on which the batch is in flight; null if it is not in flight. */
  @Nullable PublishConnection on;

  /** Whether the batch was sent before. */
  boolean sent;

  /** Whether an attempt ended without a response, so the batch may have been written. */
  boolean uncertain;

  /** The last response was SEQUENCE_GAP: the batch is not written, and needs a new sequence. */
  boolean gap;

  /** The last response, if it blames some of the events. The batch is then divided. */
  @Nullable CallError rejection;

  /** Whether the batch is sent as soon as possible, without waiting for more events. */
  boolean skipLinger;

  /** The trace context of the first event with a sampled trace; empty if there is none. */
  String traceparent = "";

  private byte @Nullable [] bytes = new byte[FIRST_BYTES];
  private int size;
  private long maxTimestamp;
  private volatile @Nullable EventBatch encoded;

  Batch(long createdNanos) {
    this.createdNanos = createdNanos;
  }

  /** Whether an item of this size fits. One event always fits into an empty batch. */
  boolean fits(int itemSize, int limit) {
    return futures.isEmpty() || (futures.size() < EVENTS_MAX && (long) size + itemSize <= limit);
  }

  /** The array does not grow beyond the limit, because an uncompressed batch keeps all of it. */
  void add(
      Event event, long timestamp, int bodySize, int limit, CompletableFuture<Position> future) {
    byte[] target = unencoded();
    int itemSize = EventEncoder.itemSize(bodySize);
    if (target.length - size < itemSize) {
      target = Arrays.copyOf(target, Math.max(size + itemSize, Math.min(limit, target.length * 2)));
      bytes = target;
    }
    EventEncoder.write(event, timestamp, bodySize, target, size);
    size += itemSize;
    maxTimestamp = Math.max(maxTimestamp, timestamp);
    futures.add(future);
    if (traceparent.isEmpty()) {
      traceparent = TraceHeader.sampled(event);
    }
  }

  /** Records an attempt, which replaces the last response. */
  void markSent() {
    sent = true;
    gap = false;
    rejection = null;
  }

  /** Records that the batch is certainly not written, and that no earlier attempt can write it. */
  void settleAsUnwritten() {
    gap = false;
    uncertain = false;
  }

  /** Whether the batch may have been written, or may still be written. */
  boolean inDoubt() {
    return on != null || uncertain;
  }

  int eventCount() {
    return futures.size();
  }

  /**
   * Compresses the batch. Called once, without the lock, by the thread that sealed it. The batch no
   * longer changes.
   */
  void encode(BatchCompressor compressor) {
    encoded = compressor.encode(unencoded(), size, futures.size(), maxTimestamp);
    bytes = null;
  }

  /**
   * Splits the batch into the selected events and the others, each in order. Omits an empty part.
   *
   * @param events the decoded events of this batch
   */
  List<Batch> split(List<io.flotilla.proto.types.v1.Event> events, IntPredicate selected) {
    List<Batch> parts = new ArrayList<>();
    for (IntPredicate side : List.of(selected, selected.negate())) {
      List<Integer> indexes = IntStream.range(0, events.size()).filter(side).boxed().toList();
      if (!indexes.isEmpty()) {
        Batch part = new Batch(createdNanos);
        indexes.forEach(i -> part.futures.add(futures.get(i)));
        part.encoded =
            BatchCodec.encode(
                indexes.stream().map(events::get).toList(), encoded().getCompression());
        part.traceparent = traceparent;
        part.reservedBytes =
            parts.isEmpty()
                ? reservedBytes * indexes.size() / events.size()
                : reservedBytes - parts.get(0).reservedBytes;
        parts.add(part);
      }
    }
    var unused =
        parts.get(0).done.runAfterBoth(parts.get(parts.size() - 1).done, () -> done.complete(null));
    return parts;
  }

  PublishBatch.Builder request(String topic, int partition) {
    return PublishBatch.newBuilder()
        .setTopic(topic)
        .setPartition(partition)
        .setFirstSequence(firstSequence)
        .setEncoded(encoded())
        .setTraceparent(traceparent);
  }

  boolean isEncoded() {
    return encoded != null;
  }

  /** The encoded batch, as it is sent. */
  EventBatch encoded() {
    EventBatch ready = encoded;
    if (ready == null) {
      throw new IllegalStateException("a batch that is not encoded yet");
    }
    return ready;
  }

  private byte[] unencoded() {
    byte[] source = bytes;
    if (source == null) {
      throw new IllegalStateException("a batch that is encoded already");
    }
    return source;
  }
}
