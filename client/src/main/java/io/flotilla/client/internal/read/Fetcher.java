package io.flotilla.client.internal.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.batch.BatchCodec;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.SkippedEvents;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.client.internal.connection.CallErrors;
import io.flotilla.client.internal.connection.ClusterConnection;
import io.flotilla.client.internal.connection.RetryPause;
import io.flotilla.client.internal.connection.ServerRoute;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.proto.v1.FetchPartition;
import io.flotilla.proto.v1.FetchStreamResponse;
import io.flotilla.proto.v1.ListedOffset;
import io.flotilla.retry.ErrorClass;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Reads partitions, for a subscriber or a group member, over one FetchStream to each node that
 * serves some of them, or several if it serves over a thousand. When a stream is lost, reading
 * resumes on another node at each {@link PartitionReader}'s position. Received batches wait in a
 * {@link FetchQueue}, whose size is limited by the flow-control credit granted to nodes.
 *
 * <p>The monitor of this object guards its fields, the partition readers, and the state of its
 * owner (the subscriber or group member). The owner waits on the monitor, and is notified of each
 * change. gRPC's threads hold it only briefly.
 */
public final class Fetcher {

  /** The minimum credit of a stream, so that a batch of the default size fits. */
  private static final long CREDIT_LEAST = 1 << 20;

  /** Knows better than the error's class what some errors mean. Called under the monitor. */
  public interface Owner {
    /**
     * Called for a partition's error that is not transient. Returns true to treat it as transient,
     * for example because the reader was moved.
     */
    boolean recovers(PartitionReader reader, CallError error);
  }

  private final ClusterConnection cluster;
  private final long bufferBytes;
  private final Problems problems;

  @GuardedBy("this")
  private Owner owner = (reader, error) -> false;

  @GuardedBy("this")
  private final Set<PartitionReader> readers = new LinkedHashSet<>();

  @GuardedBy("this")
  private final Map<Integer, PartitionReader> byFetchId = new HashMap<>();

  @GuardedBy("this")
  private final Set<FetchStream> streams = new LinkedHashSet<>();

  private final FetchQueue queue;

  @GuardedBy("this")
  private long bytesOfLostStreams; // still in the queue

  @GuardedBy("this")
  private int lastFetchId;

  @GuardedBy("this")
  private boolean stopped;

  private final Runnable unsubscribe; // removes the topology listener

  /**
   * @param name identifies the consumer in the log
   */
  public Fetcher(
      ClusterConnection cluster, Consumer<SkippedEvents> onSkipped, long bufferBytes, String name) {
    this.cluster = cluster;
    this.queue = new FetchQueue(this, onSkipped);
    this.bufferBytes = bufferBytes;
    this.problems = new Problems("read", name);
    this.unsubscribe = cluster.topology().onChange(this::followLeaders);
  }

  public synchronized void owner(Owner owner) {
    this.owner = owner;
  }

  synchronized void beforeDecoding(LongConsumer listener) {
    queue.beforeDecoding = listener;
  }

  Problems problems() {
    return problems;
  }

  /** Moves readers to new leaders, because their current node may hang or be cut off. */
  private synchronized void followLeaders() {
    List<PartitionReader> moved = new ArrayList<>();
    for (PartitionReader reader : readers) {
      FetchStream on = reader.on;
      if (on != null
          && cluster.topology().ledElsewhere(reader.topic, reader.partition, on.route())) {
        leaveStream(reader);
        moved.add(reader);
      }
    }
    assign(moved);
  }

  public synchronized void add(List<PartitionReader> some) {
    readers.addAll(some);
    assign(some);
  }

  /** Stops reading the partition, and drops its queued batches. */
  public synchronized void remove(PartitionReader reader) {
    readers.remove(reader);
    suspend(reader);
  }

  /** Stops reading until {@link #assign}, and drops queued batches, which will be read again. */
  synchronized void suspend(PartitionReader reader) {
    leaveStream(reader);
    queue.drop(reader);
    problems.forget(reader);
  }

  /** Continues reading from another offset. */
  synchronized void seek(PartitionReader reader, long offset) {
    suspend(reader);
    reader.moveTo(offset);
    assign(List.of(reader));
  }

  /** Lowers a waiting reader's end. If its position was lost too, its fetch reports that. */
  synchronized void lowerEnd(PartitionReader reader, ListedOffset end) {
    if (reader.waiting && reader.received <= end.getOffset() && end.getOffset() < reader.end) {
      reader.end = end.getOffset();
      reader.endHistory = end.getHistory();
      if (reader.complete()) {
        leaveStream(reader);
      }
    }
  }

  public synchronized void pause(PartitionReader reader) {
    reader.pause(true);
    suspend(reader);
  }

  public synchronized void resume(List<PartitionReader> some) {
    some.forEach(reader -> reader.pause(false));
    assign(some);
  }

  public synchronized void stop() {
    stopped = true;
    unsubscribe.run();
    streams.forEach(FetchStream::cancel);
    streams.clear();
    readers.forEach(reader -> reader.on = null);
    byFetchId.clear();
    queue.clear();
  }

  /** Assigns a stream to each of these partitions that needs one. */
  private synchronized void assign(List<PartitionReader> some) {
    if (stopped) {
      return;
    }
    Map<ServerRoute, List<PartitionReader>> wanted = new LinkedHashMap<>();
    for (PartitionReader reader : some) {
      if (reader.on == null && reader.wanted() && readers.contains(reader)) {
        ServerRoute route = cluster.topology().route(reader.topic, reader.partition);
        wanted.computeIfAbsent(route, r -> new ArrayList<>()).add(reader);
      }
    }
    wanted.forEach(this::assign);
  }

  @GuardedBy("this")
  private void assign(ServerRoute route, List<PartitionReader> some) {
    FetchStream stream =
        streams.stream()
            .filter(open -> open.route().equals(route) && open.room > 0)
            .findFirst()
            .orElse(null);
    long credit = 0;
    if (stream == null) {
      long share =
          Math.max(Math.min(CREDIT_LEAST, bufferBytes), bufferBytes / (streams.size() + 1));
      stream = new FetchStream(route, this, share);
      stream.open(cluster.channels());
      // Each queued byte is returned once, so only one stream may wait for it.
      long awaited = streams.stream().mapToLong(open -> open.withheld).sum();
      stream.withheld = Math.min(share, bytesOfLostStreams - awaited);
      streams.add(stream);
      credit = share - stream.withheld;
    }
    List<FetchPartition> add = new ArrayList<>();
    for (PartitionReader reader : some.subList(0, Math.min(some.size(), stream.room))) {
      add.add(request(reader, stream));
    }
    stream.add(add, credit);
    if (add.size() < some.size()) {
      assign(route, some.subList(add.size(), some.size()));
    }
  }

  @GuardedBy("this")
  private FetchPartition request(PartitionReader reader, FetchStream stream) {
    reader.on = stream;
    stream.room--;
    reader.fetchId = ++lastFetchId;
    byFetchId.put(reader.fetchId, reader);
    return FetchPartition.newBuilder()
        .setFetchId(reader.fetchId)
        .setTopic(reader.topic)
        .setTopicId(reader.topicId)
        .setPartition(reader.partition)
        .setStart(reader.position())
        .setAcceptLeaderCompression(BatchCodec.hasZstd())
        .build();
  }

  @GuardedBy("this")
  private void leaveStream(PartitionReader reader) {
    if (reader.on != null) {
      reader.on.remove(reader.fetchId);
      release(reader);
    }
  }

  @GuardedBy("this")
  private void release(PartitionReader reader) {
    byFetchId.remove(reader.fetchId);
    Objects.requireNonNull(reader.on).room++;
    reader.waiting = false;
    reader.on = null;
  }

  synchronized void onResponse(FetchStream stream, FetchStreamResponse response) {
    if (!isOpen(stream)) {
      return;
    }
    if (response.hasGoAway()) {
      List<PartitionReader> moved = lost(stream);
      stream.cancel();
      cluster.topology().avoid(stream.route());
      assign(moved);
      return;
    }
    PartitionReader reader = byFetchId.get(response.getFetchId());
    if (reader != null && response.hasStartedAt()) {
      reader.reached(response.getStartedAt()); // first, as the batch may start earlier
    }
    long bytes = 0;
    for (StoredBatch batch : response.getBatchesList()) {
      if (reader == null || !queue.add(new FetchQueue.Entry(reader, batch, stream))) {
        bytes += batch.getSerializedSize();
      }
    }
    if (bytes > 0) {
      stream.credit(bytes);
    }
    if (reader != null && response.hasFailure()) {
      release(reader);
      rejected(stream, reader, CallErrors.read(response.getFailure()));
    } else if (reader != null) {
      progress(reader, response);
    }
    notifyAll();
  }

  @GuardedBy("this")
  private void progress(PartitionReader reader, FetchStreamResponse response) {
    reader.saw(response);
    reader.failures = 0;
    problems.succeeded(reader);
    reader.waiting = response.getCaughtUp();
    if (reader.waiting) {
      reader.reached(response.getHighWatermark());
    }
    if (reader.complete()) {
      leaveStream(reader);
    }
  }

  synchronized void onLost(FetchStream stream, CallError error) {
    if (!isOpen(stream)) {
      return;
    }
    if (error.serverFault()) {
      cluster.topology().avoid(stream.route());
    }
    failed(lost(stream), stream, error, error.errorClass());
    notifyAll();
  }

  /** Forgets a stream, and returns the partitions that it was reading. */
  @GuardedBy("this")
  private List<PartitionReader> lost(FetchStream stream) {
    streams.remove(stream);
    List<PartitionReader> some = readers.stream().filter(reader -> reader.on == stream).toList();
    some.forEach(this::release);
    bytesOfLostStreams += queue.bytesOf(stream);
    return some;
  }

  @GuardedBy("this")
  private void rejected(FetchStream stream, PartitionReader reader, CallError error) {
    if (error.serverFault()) {
      cluster.topology().correct(reader.topic, reader.partition, stream.route(), error.leader());
    }
    reader.saw(error);
    boolean passes = error.retryable() || owner.recovers(reader, error);
    failed(List.of(reader), stream, error, passes ? ErrorClass.TRANSIENT : error.errorClass());
  }

  /** Each partition has its own backoff, so one that keeps failing does not delay the others. */
  @GuardedBy("this")
  private void failed(
      List<PartitionReader> some, FetchStream stream, CallError error, ErrorClass errorClass) {
    int fewest = Integer.MAX_VALUE;
    for (PartitionReader reader : some) {
      if (reader.wanted() && readers.contains(reader)) { // The owner may have ended it.
        problems.failed(reader, stream.route(), error, errorClass);
      }
      fewest = Math.min(fewest, ++reader.failures);
    }
    if (errorClass != ErrorClass.PERMANENT && !some.isEmpty()) {
      cluster.timer().later(() -> assign(some), RetryPause.pauseMs(fewest, error));
    }
  }

  /** Adds events of received batches to the list, until it has {@code most}. */
  void fill(List<ReceivedEvent> events, int most, Progress progress) {
    queue.fill(events, most, progress);
  }

  /**
   * Returns the credit of a dequeued batch to its stream, or to other streams if that has closed.
   */
  @SuppressWarnings("GuardedBy") // Only the queue calls it, and this monitor guards the queue.
  void returnCredit(FetchQueue.Entry entry) {
    long bytes = entry.bytes();
    if (isOpen(entry.stream())) {
      entry.stream().credit(bytes);
      return;
    }
    bytesOfLostStreams -= bytes;
    for (FetchStream stream : streams) {
      long due = Math.min(bytes, stream.withheld);
      if (due > 0) {
        stream.withheld -= due;
        bytes -= due;
        stream.credit(due);
      }
    }
  }

  @GuardedBy("this")
  private boolean isOpen(FetchStream stream) {
    return streams.contains(stream);
  }
}
