package io.flotilla.node.backup.save;

import java.time.Duration;

/**
 * The sizes and times of a backup's objects.
 *
 * @param segmentBytes a segment ends when it has this size. A partition gets one when half of that
 *     waits, or an eighth has arrived in one round. A last segment under an eighth of it is
 *     replaced by a longer one
 * @param cycleParts a new cycle begins after about this many parts of manifests
 * @param uploadWait how long an upload may take
 * @param verifyEvery each object is read back once in this time; zero = never
 */
public record SaveLimits(
    int segmentBytes, int cycleParts, Duration uploadWait, Duration verifyEvery) {

  private static final int SEGMENT_BYTES = 8 << 20;
  private static final long DAY_MS = Duration.ofDays(1).toMillis();

  /** Four segments are built at a time, five are uploaded, and three are read back. */
  private static final int SEGMENTS_IN_MEMORY = 12;

  /** The limits for a backup that may take this much heap. */
  public static SaveLimits forHeap(long heapBytes, Duration verifyEvery) {
    int bytes = (int) Math.max(2 << 20, Math.min(SEGMENT_BYTES, heapBytes / SEGMENTS_IN_MEMORY));
    return new SaveLimits(bytes, 1_000, Duration.ofMinutes(1), verifyEvery);
  }

  /** How often cycles begin and old objects are deleted: daily, or four times in the window. */
  public static long periodMs(long keepMs) {
    return Math.min(DAY_MS, keepMs / 4);
  }

  int dueBytes() {
    return segmentBytes / 2;
  }

  int blockBytes() {
    return segmentBytes / 8;
  }

  /** The size of a page of committed offsets. A restore puts it into one Raft entry. */
  int pageBytes() {
    return Math.min(blockBytes(), 32 << 10);
  }
}
