package org.apache.ratis.server.raftlog.segmented;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.AutoCloseableLock;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;

/**
 * Evicts an entry from the cache of a Raft log once it is applied and sent to all followers. Ratis
 * 3.3 evicts only whole closed files. Entries then live long enough for the garbage collector to
 * copy them, and idle groups keep theirs forever. {@link EntryLoader} reads an evicted entry if it
 * is needed again. Confined to the thread that applies the group's entries.
 */
public final class EntryEviction {

  /**
   * A follower that is further behind reads from the files. Small entries are large on the heap.
   */
  private static final int UNSENT_ENTRIES_MAX = 1024;

  private final RaftServer.Division division;
  private final SegmentedRaftLog log;
  private final SizeInBytes entryBytesMax;

  /** The first index that is not evicted yet. */
  private long next;

  /** The segment of the last evicted entry. It has an {@link EntryLoader}. */
  private @Nullable LogSegment current;

  /** The division's log must be open. */
  public EntryEviction(RaftServer.Division division) {
    this.division = division;
    this.log = (SegmentedRaftLog) division.getRaftLog();
    this.entryBytesMax =
        RaftServerConfigKeys.Log.Appender.bufferByteLimit(division.getRaftServer().getProperties());
  }

  /** Evicts the entries up to this index, except those that a follower will need soon. */
  public void applied(long index) {
    long last = index;
    long[] unsent = division.getInfo().getFollowerNextIndices();
    if (unsent != null) {
      for (long first : unsent) {
        last = index - first < UNSENT_ENTRIES_MAX ? Math.min(last, first - 1) : last;
      }
    }
    for (next = Math.max(next, log.getStartIndex()); next <= last; next++) {
      LogSegment segment = segment(next);
      LogSegment.LogRecord record = segment == null ? null : segment.getLogRecord(next);
      if (segment != null && record != null) {
        segment.removeEntryCache(record.getTermIndex(), LogSegment.Op.REMOVE_CACHE);
      }
    }
  }

  /** Returns null if the entry is purged. */
  @SuppressWarnings("try") // The resource is a lock.
  private @Nullable LogSegment segment(long index) {
    if (current == null || !current.containsIndex(index)) {
      try (AutoCloseableLock unused = log.readLock()) {
        current = log.getRaftLogCache().getSegment(index);
      }
      if (current != null) {
        EntryLoader.install(current, entryBytesMax);
      }
    }
    return current;
  }
}
