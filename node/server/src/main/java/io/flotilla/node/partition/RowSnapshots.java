package io.flotilla.node.partition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.core.log.RowDigester;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Snapshot;
import io.flotilla.node.store.Store;
import io.flotilla.proto.state.v1.RowDigest;
import io.flotilla.proto.state.v1.RowPosition;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The snapshots from which this node's replicas are compared with others. Rows change with every
 * entry, so all replicas must read them at the same entry: the one with a SnapshotRows command.
 * Nothing is read until a verification asks, so a replay of the log stays cheap. A snapshot keeps
 * the store from freeing disk space, so it serves only one page of rows. Thread-safe.
 */
public final class RowSnapshots implements AutoCloseable {
  /** Beyond this, the oldest is released. A verification needs one at a time. */
  static final int OPEN_MAX = 64;

  /** A verification may first wait for a node that does not answer, and for one that lags. */
  static final Duration AGE_MAX = Duration.ofSeconds(40);

  private record Key(PartitionId partition, long id) {}

  private record Open(Snapshot snapshot, long takenNanos) {}

  private final Store store;
  private final LongSupplier nanos;

  @GuardedBy("this")
  private final Map<Key, Open> open = new LinkedHashMap<>();

  @GuardedBy("this")
  private boolean closed;

  public RowSnapshots(Store store, LongSupplier nanos) {
    this.store = store;
    this.nanos = nanos;
  }

  /** Call on the apply thread, between two entries. */
  public synchronized void take(PartitionId partition, long id) {
    if (!closed) {
      open.computeIfAbsent(
          new Key(partition, id), key -> new Open(store.snapshot(), nanos.getAsLong()));
      releaseOld();
    }
  }

  public synchronized boolean has(PartitionId partition, long id) {
    return open.containsKey(new Key(partition, id));
  }

  /** Hashes a page of rows, and releases the snapshot. Blocks on disk I/O. */
  public RowDigest digest(PartitionId partition, long id, RowPosition from, int bytesMax) {
    try (Snapshot snapshot = remove(new Key(partition, id))) {
      return RowDigester.digest(snapshot, partition, from, bytesMax);
    }
  }

  private synchronized Snapshot remove(Key key) {
    Open found = open.remove(key);
    if (found == null) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_OFFSET_NOT_AVAILABLE, "the snapshot of its rows has expired");
    }
    return found.snapshot;
  }

  /** Releases snapshots that nobody has asked for. Call periodically. */
  synchronized void releaseOld() {
    for (Iterator<Open> oldestFirst = open.values().iterator(); oldestFirst.hasNext(); ) {
      Open one = oldestFirst.next();
      if (closed
          || open.size() > OPEN_MAX
          || nanos.getAsLong() - one.takenNanos > AGE_MAX.toNanos()) {
        one.snapshot.close();
        oldestFirst.remove();
      }
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    releaseOld();
  }
}
