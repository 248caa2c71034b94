package io.flotilla.client.internal.read;

import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.SkippedEvents;
import io.flotilla.client.internal.connection.Backoff;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.client.internal.connection.CallErrors;
import io.flotilla.client.internal.connection.ClusterConnection;
import io.flotilla.client.internal.connection.ServerRoute;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.proto.v1.FetchPartition;
import io.flotilla.proto.v1.FetchStreamResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Reads partitions, for a subscriber or a group member, over one FetchStream to each node that
 * serves some of them. When a stream is lost, reading resumes on another node at each {@link
 * PartitionReader}'s position. Received batches wait in a {@link FetchQueue}, whose size is limited
 * by the flow-control credit granted to nodes.
 *
 * <p>The monitor of this object guards its fields, the partition readers, and the state of its
 * owner (the subscriber or group member). The owner waits on the monitor, and is notified of each
 * change. gRPC's threads hold it only briefly.
 */
public final class Fetcher {

  /** A poll returns at most this many events, even if more are available. */
  public static final int POLL_EVENTS = 1_000;

  /** The minimum credit of a stream, so that a batch of the default size fits. */
  private static final long CREDIT_LEAST = 1 << 20;

  /** Handles errors that no retry can resolve. Called under the monitor. */
  public interface Owner {
    /**
     * Called when a partition cannot be read. Returns true to retry, for example because the reader
     * was moved.
     */
    boolean refused(PartitionReader reader, CallError error);

    /** Called when no partition can be read any more. */
    void failed(CallError error);
  }

  private final ClusterConnection cluster;
  private final long bufferBytes;
  private final Owner owner;

  private final Set<PartitionReader> readers = new LinkedHashSet<>();
  private final Map<Integer, PartitionReader> byFetchId = new HashMap<>();
  private final Map<ServerRoute, FetchStream> streams = new LinkedHashMap<>();
  private final FetchQueue queue;
  private long bytesOfLostStreams; // still in the queue
  private int lastFetchId;
  private int failures;
  private boolean assigning;
  private boolean stopped;
  private final Runnable unsubscribe; // removes the topology listener

  public Fetcher(
      ClusterConnection cluster, Consumer<SkippedEvents> onSkipped, long bufferBytes, Owner owner) {
    this.cluster = cluster;
    this.queue = new FetchQueue(this, onSkipped);
    this.bufferBytes = bufferBytes;
    this.owner = owner;
    this.unsubscribe = cluster.topology().onChange(this::followLeaders);
  }

  /** How many events a poll may return if its caller asks for at most {@code eventsMax}. */
  public static int pollLimit(int eventsMax) {
    if (eventsMax < 1) {
      throw new IllegalArgumentException("eventsMax must be at least 1, found " + eventsMax);
    }
    return Math.min(POLL_EVENTS, eventsMax);
  }

  /** Moves readers to new leaders, because their current node may hang or be cut off. */
  private synchronized void followLeaders() {
    boolean moved = false;
    for (PartitionReader reader : readers) {
      FetchStream on = reader.on;
      if (on != null
          && cluster.topology().ledElsewhere(reader.topic, reader.partition, on.route())) {
        leaveStream(reader);
        moved = true;
      }
    }
    if (moved) {
      assign();
    }
  }

  // synchronized, here and below: guards all fields that are not final, and the collections
  public synchronized void add(List<PartitionReader> some) {
    readers.addAll(some);
    assign();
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
  }

  /** Continues reading from another offset. */
  public synchronized void seek(PartitionReader reader, long offset) {
    suspend(reader);
    reader.moveTo(offset);
    assign();
  }

  public synchronized void pause(PartitionReader reader) {
    reader.pause(true);
    suspend(reader);
  }

  public synchronized void resume(List<PartitionReader> some) {
    some.forEach(reader -> reader.pause(false));
    assign();
  }

  public synchronized void stop() {
    stopped = true;
    unsubscribe.run();
    streams.values().forEach(FetchStream::cancel);
    streams.clear();
    readers.forEach(reader -> reader.on = null);
    byFetchId.clear();
    queue.clear();
  }

  /** Assigns a stream to every partition that has none. */
  synchronized void assign() {
    assigning = false;
    if (stopped) {
      return;
    }
    Map<ServerRoute, List<PartitionReader>> wanted = new LinkedHashMap<>();
    for (PartitionReader reader : readers) {
      if (reader.on == null && reader.wanted()) {
        ServerRoute route = cluster.topology().route(reader.topic, reader.partition);
        wanted.computeIfAbsent(route, r -> new ArrayList<>()).add(reader);
      }
    }
    wanted.forEach(this::assign);
  }

  private void assign(ServerRoute route, List<PartitionReader> some) {
    FetchStream stream = streams.get(route);
    long credit = 0;
    if (stream == null) {
      long share =
          Math.max(Math.min(CREDIT_LEAST, bufferBytes), bufferBytes / (streams.size() + 1));
      stream = new FetchStream(route, this, share);
      stream.open(cluster.channels());
      streams.put(route, stream);
      stream.withheld = Math.min(share, bytesOfLostStreams);
      credit = share - stream.withheld;
    }
    List<FetchPartition> add = new ArrayList<>();
    for (PartitionReader reader : some) {
      add.add(request(reader, stream));
    }
    stream.add(add, credit);
  }

  private FetchPartition request(PartitionReader reader, FetchStream stream) {
    reader.on = stream;
    reader.fetchId = ++lastFetchId;
    byFetchId.put(reader.fetchId, reader);
    return FetchPartition.newBuilder()
        .setFetchId(reader.fetchId)
        .setTopic(reader.topic)
        .setTopicId(reader.topicId)
        .setPartition(reader.partition)
        .setFrom(reader.position())
        .build();
  }

  private void leaveStream(PartitionReader reader) {
    if (reader.on != null) {
      reader.on.remove(reader.fetchId);
      release(reader);
    }
  }

  private void release(PartitionReader reader) {
    byFetchId.remove(reader.fetchId);
    reader.on = null;
  }

  synchronized void onResponse(FetchStream stream, FetchStreamResponse response) {
    if (!isOpen(stream)) {
      return;
    }
    if (response.hasGoAway()) {
      lost(stream);
      stream.cancel();
      cluster.topology().avoid(stream.route());
      assign();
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
      refused(stream, reader, CallErrors.read(response.getFailure()));
    } else if (reader != null) {
      progress(reader, response);
    }
    notifyAll();
  }

  private void progress(PartitionReader reader, FetchStreamResponse response) {
    failures = 0;
    if (response.getCaughtUp()) {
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
    lost(stream);
    if (error.retryable()) {
      assignLater(error);
    } else {
      stopped = true;
      unsubscribe.run();
      owner.failed(error);
    }
    notifyAll();
  }

  private void lost(FetchStream stream) {
    streams.remove(stream.route());
    for (PartitionReader reader : readers) {
      if (reader.on == stream) {
        release(reader);
      }
    }
    bytesOfLostStreams += queue.bytesOf(stream);
  }

  private void refused(FetchStream stream, PartitionReader reader, CallError error) {
    if (error.retryable()) {
      cluster.topology().correct(reader.topic, reader.partition, stream.route(), error.leader());
      assignLater(error);
    } else if (owner.refused(reader, error)) {
      assignLater(error);
    } else {
      reader.fail(error.toException());
    }
  }

  private void assignLater(CallError error) {
    if (!assigning && !stopped) {
      assigning = true;
      failures++;
      cluster.timer().later(this::assign, Backoff.pauseMs(failures, error));
    }
  }

  /** Delivers events of received batches while there is space, until the taker returns false. */
  public synchronized void fill(
      List<ReceivedEvent> events, BooleanSupplier room, Predicate<ReceivedEvent> taker) {
    queue.fill(events, room, taker);
  }

  /**
   * Returns the credit of a dequeued batch to its stream, or to other streams if that has closed.
   */
  void returnCredit(FetchQueue.Entry entry) {
    long bytes = entry.bytes();
    if (isOpen(entry.stream())) {
      entry.stream().credit(bytes);
      return;
    }
    bytesOfLostStreams -= bytes;
    for (FetchStream stream : streams.values()) {
      long due = Math.min(bytes, stream.withheld);
      if (due > 0) {
        stream.withheld -= due;
        bytes -= due;
        stream.credit(due);
      }
    }
  }

  private boolean isOpen(FetchStream stream) {
    return streams.get(stream.route()) == stream;
  }
}
