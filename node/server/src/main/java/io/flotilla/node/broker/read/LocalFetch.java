package io.flotilla.node.broker.read;

import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.model.LogBounds;
import io.flotilla.node.partition.LogCursor;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.partition.ReadResult;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.proto.v1.FetchStreamResponse;
import io.flotilla.proto.v1.ListedOffset;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One fetch from the replica on this node: returns stored batches, and buffers nothing. Not
 * thread-safe.
 */
final class LocalFetch implements FetchSource {

  /** Responses without batches need no credit, so they must not come as fast as the disk reads. */
  private static final long PROGRESS_NANOS = Duration.ofMillis(100).toNanos();

  private final int fetchId;
  private final Partition partition;
  private final Isolation isolation;
  private final LogCursor cursor;
  private final Runnable wake;
  private final Delivery delivery;
  private final ListedOffset start;
  private final ReadFormat format;
  private final RequestContext context;
  private final int excessBytesMax;
  private final ReaderPermit permit;
  private int announcedBytes;
  private boolean awaitsAdmission;
  private boolean first = true;
  private boolean caughtUpSent;
  private boolean waiting;
  private long progressNanos = System.nanoTime() - PROGRESS_NANOS;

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
      Isolation isolation,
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
    this.isolation = isolation;
    this.cursor = partition.open(start.getOffset(), isolation, context.user());
    Runnable woken =
        () -> {
          waiting = false;
          pump.run();
        };
    this.wake = () -> serial.execute(woken);
  }

  @Override
  public @Nullable FetchStreamResponse next(int bytesMax) {
    if (partition.refusesReaders()) {
      throw FlotillaException.notLeader(
          "the replica of partition " + partition.id() + " on this node was closed, or is stale",
          null);
    }
    long position = cursor.position();
    ReadResult read = format.read(cursor, bytesMax, context, permit::take);
    if (read == null) {
      return null;
    }
    if (cursor.isLoading()
        || (caughtUpSent && read.batches().isEmpty() && read.nextOffset() == position)) {
      waiting = true;
      cursor.await(wake);
      return null;
    }
    if (read.batches().isEmpty() && read.nextOffset() < read.bounds().readableEnd(isolation)) {
      return passedAborted(position, read);
    }
    cursor.seek(position); // It moves on only past the batches that are sent.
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
    cursor.seek(next);
    return response(position, batches, read.bounds().atLeast(start.getOffset()));
  }

  /** Aborted events count as read, so the thread goes to others before the next read. */
  private @Nullable FetchStreamResponse passedAborted(long position, ReadResult read) {
    caughtUpSent = false;
    waiting = true;
    wake.run();
    if (System.nanoTime() - progressNanos < PROGRESS_NANOS) {
      return null;
    }
    progressNanos = System.nanoTime();
    return response(position, List.of(), read.bounds()).toBuilder()
        .setPassedOffset(read.nextOffset())
        .build();
  }

  private FetchStreamResponse response(long position, List<StoredBatch> batches, LogBounds bounds) {
    long end = bounds.readableEnd(isolation);
    // A gap at the end may have another history than the last batch. The next response names it.
    caughtUpSent =
        (batches.isEmpty() ? cursor.position() : BatchOffsets.next(batches.get(batches.size() - 1)))
            >= end;
    // A reader that has caught up moves to the high watermark, so that must be the stable offset.
    FetchStreamResponse.Builder response =
        FetchStreamResponse.newBuilder()
            .setFetchId(fetchId)
            .setTopicId(partition.id().topicId())
            .addAllBatches(batches)
            .setLogStartOffset(bounds.start())
            .setHighWatermark(bounds.stable())
            .setEndOffset(bounds.end())
            .setCaughtUp(caughtUpSent);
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
    return response.build();
  }

  /** Lets the announced response be sent. */
  void admit() {
    awaitsAdmission = false;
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
    cursor.cancelWait();
  }
}
