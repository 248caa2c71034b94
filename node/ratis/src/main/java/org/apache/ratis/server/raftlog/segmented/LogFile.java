package org.apache.ratis.server.raftlog.segmented;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AutoCloseableLock;

/**
 * One file of a running Raft log.
 *
 * @param first the index of its first entry
 * @param last the index of its last entry
 */
public record LogFile(long first, long last, long bytes) {

  /** The files that have entries, oldest first. Reads only memory. */
  @SuppressWarnings("try") // The resource is a lock.
  public static List<LogFile> of(RaftLog raftLog) {
    SegmentedRaftLog log = (SegmentedRaftLog) raftLog;
    List<LogFile> files = new ArrayList<>();
    for (long next = log.getStartIndex(); ; ) {
      try (AutoCloseableLock unused = log.readLock()) {
        LogSegment segment = log.getRaftLogCache().getSegment(next);
        if (segment == null || segment.getStartIndex() != next || !segment.hasEntries()) {
          return files;
        }
        files.add(new LogFile(next, segment.getEndIndex(), segment.getTotalFileSize()));
        next = segment.getEndIndex() + 1;
      }
    }
  }

  public long entries() {
    return last - first + 1;
  }
}
