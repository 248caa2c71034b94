package io.flotilla.node.raft;

import io.flotilla.node.core.log.EventCopy;
import io.flotilla.node.disk.DiskStatus;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.group.RaftListener;
import io.flotilla.node.store.Store;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one attempt of a rebuild from filling the disk. It begins only if all missing events fit
 * beside those of the running rebuilds, and stops before publishing would be refused.
 *
 * <p>A replica that was away for long may hold events that its peers have deleted since. If the
 * copy fits only without them, they are deleted first, because a majority has gone on without this
 * replica. Its old copies of compacted partitions go last: a forced recovery would miss them.
 * Confined to the rebuild thread; any thread may read the progress.
 */
final class RebuildSpace implements Rebuild.Space {
  private static final Logger LOG = LoggerFactory.getLogger(RebuildSpace.class);

  /** So much is copied even to a full disk. The copy may bring the deletion that frees it. */
  private static final long ALWAYS_BYTES = 4 << 20;

  /** For what is written between two readings of the free space. */
  private static final long MARGIN_BYTES = 16 << 20;

  /** The rebuild must wait for disk space. */
  static final class Lacking extends RuntimeException {
    Lacking(long needed, long spare) {
      super(
          "the copy needs %d MiB, and the disk has %d MiB to spare"
              .formatted(Math.max(1, needed >> 20), Math.max(0, spare >> 20)));
    }
  }

  private final long group;
  private final Store store;
  private final EventCopy events;
  private final RaftListener listener;
  private final Set<RebuildSpace> admitted;
  private final LongAdder copiedBytes;
  private final Duration patience;
  private volatile long bytesLeft = -1;

  /** Since when the copy has not fitted, over all attempts; null while it fits. */
  private @Nullable Long lacksSinceNanos;

  /** Nobody knows the size of the rows beside the events, until an attempt has failed on them. */
  private long otherBytes;

  private long otherBytesTaken;
  private final LongAdder taken = new LongAdder();

  /**
   * @param admitted the running rebuilds of this node; guarded by itself
   * @param copiedBytes counts the bytes of all rebuilds
   * @param patience how long to wait before each kind of deletion. Meanwhile space is reclaimed,
   *     and the peers flush their stores, so that no crash sets them back behind this replica
   */
  RebuildSpace(
      long group,
      Store store,
      EventCopy events,
      RaftListener listener,
      Set<RebuildSpace> admitted,
      LongAdder copiedBytes,
      Duration patience) {
    this.patience = patience;
    this.copiedBytes = copiedBytes;
    this.group = group;
    this.store = store;
    this.events = events;
    this.listener = listener;
    this.admitted = admitted;
  }

  /** Learns from the failed attempt before this one. Throws if this one would fail likewise. */
  void follow(RebuildSpace before) {
    lacksSinceNanos = before.lacksSinceNanos;
    otherBytes = before.otherBytes;
    if (!events.hasProgress() && otherBytes > Math.max(0, spare())) {
      throw new Lacking(otherBytes, spare());
    }
  }

  /** -1 if it is not known. */
  long bytesLeft() {
    return bytesLeft;
  }

  @Override
  public void reserve(long eventBytes) {
    bytesLeft = eventBytes;
    long bytes = eventBytes + otherBytes;
    freeSpace(bytes);
    long spare = spare() + listener.disk().keptLogBytes();
    synchronized (admitted) {
      if (!admitted.contains(this)) {
        spare -= admitted.stream().mapToLong(RebuildSpace::bytesLeft).sum();
      }
      if (bytes > Math.max(ALWAYS_BYTES, spare)) {
        throw new Lacking(bytes, spare);
      }
      admitted.add(this);
    }
  }

  private void freeSpace(long bytes) {
    long lacking = bytes - spare() - listener.disk().keptLogBytes();
    if (lacking <= 0 || bytes <= ALWAYS_BYTES) {
      lacksSinceNanos = null;
      return;
    }
    if (lacksSinceNanos == null) {
      lacksSinceNanos = System.nanoTime();
    }
    long waited = System.nanoTime() - lacksSinceNanos;
    boolean copiedAgain = waited >= 2 * patience.toNanos() && lacking <= events.obsoleteBytes(true);
    if (waited >= patience.toNanos()
        && !events.isOffline()
        && lacking <= events.obsoleteBytes(copiedAgain)) {
      LOG.warn("deleting outdated events to make room for a rebuild raftGroup={}", group);
      events.goOffline();
      listener.rebuilding(group); // Closes its partitions, which then stay closed.
      listener.rebuilt(group);
    }
    events.deleteObsolete(copiedAgain);
  }

  @Override
  public void take(long bytes, boolean reserved) {
    otherBytesTaken += reserved ? 0 : bytes;
    long left = bytesLeft;
    taken.add(bytes);
    copiedBytes.add(bytes);
    if (taken.sum() > ALWAYS_BYTES && bytes > spare() && group != RaftGroupIds.METADATA) {
      otherBytes = Math.max(otherBytes, otherBytesTaken + otherBytesTaken / 4);
      throw new Lacking(Math.max(bytes, left), spare());
    }
    bytesLeft = reserved ? Math.max(0, left - bytes) : left;
  }

  private long spare() {
    DiskStatus disk = listener.disk();
    return disk.freeBytes() - disk.rejectBelow() - store.bytesSinceFlush() - MARGIN_BYTES;
  }

  /** Whether rows have arrived. */
  boolean isUsed() {
    return taken.sum() > 0;
  }

  void release() {
    synchronized (admitted) {
      admitted.remove(this);
    }
  }
}
