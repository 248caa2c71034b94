package io.flotilla.node.broker.work;

import com.google.protobuf.ByteString;
import io.flotilla.batch.BadBatchException;
import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.core.work.WorkRows;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.partition.Partition;
import io.flotilla.proto.internal.v1.ReadFailingRequest;
import io.flotilla.proto.internal.v1.ReadFailingResponse;
import io.flotilla.proto.state.v1.Attempts;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.proto.v1.FailingEvent;
import io.flotilla.proto.v1.FailingState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the failing events of a partition, on its leader. Blocks on the disk, never on the bucket.
 */
final class FailingReader {
  private static final int KEY_BYTES_MAX = 200;

  /** Beyond this many decoded bytes, a call leaves the keys out. */
  private static final long DECODED_BYTES_MAX = 64 << 20;

  private final Partition partition;
  private final BatchLimits limits;
  private StoredBatch batch = StoredBatch.getDefaultInstance();
  private List<Event> events = List.of();
  private long decodedBytes;

  private FailingReader(Partition partition, BatchLimits limits) {
    this.partition = partition;
    this.limits = limits;
  }

  static CompletableFuture<ReadFailingResponse> read(
      Partition partition, ReadFailingRequest request, BatchLimits limits, RequestContext context) {
    return context.compute(
        partition.end(), end -> new FailingReader(partition, limits).read(request));
  }

  private ReadFailingResponse read(ReadFailingRequest request) {
    ReadFailingResponse.Builder response = ReadFailingResponse.newBuilder();
    OffsetState row = partition.committedOffsets().get(request.getGroup());
    if (row != null && row.getGeneration() >= request.getBornGeneration()) {
      WorkRows rows = partition.committedOffsets().workRows(request.getGroup());
      rows.failing(request.getFromOffset(), request.getLimit())
          .forEach(
              (offset, attempts) ->
                  response.addEvents(describe(offset, attempts, rows.isLeased(offset))));
    }
    return response.build();
  }

  private FailingEvent describe(long offset, Attempts attempts, boolean leased) {
    FailingState state =
        leased ? FailingState.FAILING_STATE_LEASED : FailingState.FAILING_STATE_WAITING;
    if (attempts.getParked()) {
      state =
          attempts.getDeadLetter()
              ? FailingState.FAILING_STATE_DEAD_LETTERING
              : FailingState.FAILING_STATE_PARKED;
    }
    FailingEvent.Builder event =
        FailingEvent.newBuilder()
            .setPartition(partition.id().partition())
            .setOffset(offset)
            .setState(state)
            .setDeliveryAttempts(attempts.getDeliveries())
            .setFailedAttempts(attempts.getFailures())
            .setNextAttemptUnixMs(leased ? 0 : attempts.getDueUnixMs())
            .setReason(attempts.getReason())
            .setDeadLetterError(attempts.getDeadLetterError());
    ByteString key = key(offset);
    return (key == null ? event : event.setKey(key)).build();
  }

  /** Null if the event has no key, or cannot be read. Its row is listed all the same. */
  private @Nullable ByteString key(long offset) {
    try {
      if (offset >= BatchOffsets.next(batch)
          && decodedBytes < DECODED_BYTES_MAX
          && !partition.isEvicted(offset)) {
        events = List.of();
        batch =
            partition.open(offset, Isolation.READ_COMMITTED, "").next(1).batches().stream()
                .findFirst()
                .orElse(batch);
        decodedBytes += batch.getBatch().getUncompressedBytes();
        events = BatchCodec.outline(batch.getBatch(), limits);
      }
      int index = BatchOffsets.indexOf(batch, offset);
      if (index >= events.size()
          || BatchOffsets.of(batch, index) != offset
          || !events.get(index).hasKey()) {
        return null;
      }
      ByteString key = events.get(index).getKey();
      return ByteString.copyFrom(
          key.substring(0, Math.min(key.size(), KEY_BYTES_MAX)).toByteArray());
    } catch (FlotillaException | BadBatchException unreadable) {
      return null;
    }
  }
}
