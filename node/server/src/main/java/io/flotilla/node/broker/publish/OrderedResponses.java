package io.flotilla.node.broker.publish;

import io.flotilla.proto.v1.PublishBatch;
import io.flotilla.proto.v1.PublishStreamResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The in-flight batches of a publish stream, in one queue (lane) per partition. A partition's
 * responses are sent in the order of its batches, even if a later batch finishes first. Also counts
 * the batches against the window. Confined to the stream's serial executor.
 */
final class OrderedResponses {

  private record Lane(String topic, int partition, long batchId) {}

  /** A batch that waits for its response. */
  static final class Pending {
    final PublishBatch batch;

    /** Runs when the batch leaves its lane. */
    Runnable released = () -> {};

    private final Lane lane;
    private final boolean counted;
    private @Nullable PublishStreamResponse response;

    private Pending(PublishBatch batch, boolean counted, boolean independent) {
      this.batch = batch;
      this.lane =
          new Lane(batch.getTopic(), batch.getPartition(), independent ? batch.getBatchId() : 0);
      this.counted = counted;
    }

    /** Whether the batch is within the granted window. */
    boolean counted() {
      return counted;
    }
  }

  private final int batchesMax;
  private final long bytesMax;
  private final Consumer<PublishStreamResponse> sink;
  private final Map<Lane, Deque<Pending>> lanes = new HashMap<>();
  private int pending;
  private int batches;
  private long bytes;

  OrderedResponses(int batchesMax, long bytesMax, Consumer<PublishStreamResponse> sink) {
    this.batchesMax = batchesMax;
    this.bytesMax = bytesMax;
    this.sink = sink;
  }

  /**
   * Accepts a batch. It counts against the window unless the window is full.
   *
   * @param independent whether the batch gets a lane of its own
   */
  Pending take(PublishBatch batch, boolean independent) {
    long size = batch.getSerializedSize();
    boolean fits = batches < batchesMax && (batches == 0 || bytes + size <= bytesMax);
    Pending taken = new Pending(batch, fits, independent);
    if (fits) {
      batches++;
      bytes += size;
    }
    pending++;
    lanes.computeIfAbsent(taken.lane, lane -> new ArrayDeque<>()).add(taken);
    return taken;
  }

  /** Sets a batch's response, and sends the responses of its lane that are ready, in order. */
  void respond(Pending answered, PublishStreamResponse response) {
    answered.response = response;
    Deque<Pending> lane = lanes.get(answered.lane);
    while (lane != null && !lane.isEmpty()) {
      PublishStreamResponse next = lane.element().response;
      if (next == null) {
        return;
      }
      release(lane.remove());
      sink.accept(next);
    }
    lanes.remove(answered.lane);
  }

  /** The number of batches without a response, including those beyond the window. */
  int size() {
    return pending;
  }

  /** Bytes of the batches within the window that have no response. */
  long bytes() {
    return bytes;
  }

  private void release(Pending done) {
    done.released.run();
    pending--;
    if (done.counted) {
      batches--;
      bytes -= done.batch.getSerializedSize();
    }
  }
}
