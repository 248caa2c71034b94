package io.flotilla.node.broker.read;

import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.partition.NotLoaded;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.partition.ReadResult;
import io.flotilla.node.partition.Waiter;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.proto.v1.FetchStreamResponse;
import io.flotilla.proto.v1.ListedOffset;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One fetch from the replica on this node: returns stored batches, and buffers nothing. Not
 * thread-safe.
 */
final class LocalFetch implements FetchSource {

  private final int fetchId;
  private final Partition partition;
  private final Executor serial;
  private final Runnable pump;
  private final Delivery delivery;
  private final ListedOffset start;
  private final ReadFormat format;
  private final RequestContext context;
  private final int excessBytesMax;
  private final ReaderPermit permit;
  private long position;
  private int announcedBytes;
  private boolean awaitsAdmission;
  private boolean first = true;
  private boolean caughtUpSent;
  private boolean waiting;
  private @Nullable Waiter waiter;

  /**
   * @param context pays for a batch that is converted or evicted
   * @param excessBytesMax a response that exceeds the wanted bytes by more is announced first
   * @param pump run on the serial executor when there is more after {@link #next} found nothing
   */
  LocalFetch(
      int fetchId,
      Partition partition,
      ListedOffset start,
      ReadFormat format,
      RequestContext context,
      int excessBytesMax,
      ReaderPermit permit,
      Executor serial,
      Runnable pump) {
    this.excessBytesMax = excessBytesMax;
    this.format = format;
    this.context = context;
    this.permit = permit;
    this.fetchId = fetchId;
    this.partition = partition;
    this.delivery = new Delivery(partition.traffic());
    this.start = start;
    this.position = start.getOffset();
    this.serial = serial;
    this.pump = pump;
  }

  @Override
  public @Nullable FetchStreamResponse next(int bytesMax) {
    if (partition.refusesReaders()) {
      throw FlotillaException.notLeader(
          "the replica of partition " + partition.id() + " on this node was closed, or is stale",
          null);
    }
    ReadResult read;
    try {
      read = format.read(partition, position, bytesMax, context);
    } catch (NotLoaded loading) {
      await(loading::await);
      return null;
    }
    long bytes = FetchRelay.bytes(read.batches());
    if (bytes - bytesMax - announcedBytes > excessBytesMax) {
      // The batches are read again later. Many fetches may wait, so they must hold nothing.
      announcedBytes = (int) bytes;
      awaitsAdmission = true;
      return FetchStreamResponse.newBuilder()
          .setFetchId(fetchId)
          .setAnnouncedBytes(announcedBytes)
          .build();
    }
    List<StoredBatch> batches = permit.takeSome(read.batches());
    if (batches == null) {
      return null;
    }
    boolean all = batches.size() == read.batches().size();
    long next = all ? read.nextOffset() : BatchOffsets.next(batches.get(batches.size() - 1));
    announcedBytes = 0;
    delivery.batches(batches);
    boolean caughtUp = next >= read.highWatermark();
    if (batches.isEmpty() && caughtUpSent && next == position) {
      await(signal -> partition.awaitBeyond(position, signal));
      return null;
    }
    // A follower may lag behind the start, which the leader has confirmed.
    long end = Math.max(read.highWatermark(), position);
    FetchStreamResponse.Builder response =
        FetchStreamResponse.newBuilder()
            .setFetchId(fetchId)
            .setTopicId(partition.id().topicId())
            .addAllBatches(batches)
            .setHighWatermark(end)
            .setLogStartOffset(read.logStartOffset())
            .setCaughtUp(caughtUp);
    if (first || batches.isEmpty()) {
      long offset = batches.isEmpty() ? end : position;
      long history = partition.histories().before(offset);
      response.setHistory(
          history == 0 && offset == start.getOffset() ? start.getHistory() : history);
    }
    if (first) {
      response.setStartedAt(position);
      first = false;
    }
    position = next;
    caughtUpSent = caughtUp;
    return response.build();
  }

  /** Lets the announced response be sent. */
  void admit() {
    awaitsAdmission = false;
  }

  private void woken() {
    waiting = false;
    pump.run();
  }

  @Override
  public boolean mayHaveMore() {
    return !waiting && !awaitsAdmission;
  }

  @Override
  public Set<Integer> fetchIds() {
    return Set.of(fetchId);
  }

  @Override
  public void remove(int removed) {
    close();
  }

  @Override
  public void close() {
    Waiter registered = waiter;
    if (registered != null) {
      registered.cancel();
    }
  }

  private void await(Function<Runnable, Waiter> more) {
    if (!waiting) {
      waiting = true;
      waiter = more.apply(() -> serial.execute(this::woken));
    }
  }
}
