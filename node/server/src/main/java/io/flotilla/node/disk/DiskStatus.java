package io.flotilla.node.disk;

import io.flotilla.node.config.DiskConfig;

/**
 * The status of a node's disk at one moment. If the node's folders are on several disks, this is
 * the one with the least headroom.
 *
 * @param freeBytes free disk space
 * @param totalBytes the disk's size
 * @param rejectBelow free bytes below which writes are currently rejected. For a full disk, the
 *     free bytes at which writes are accepted again
 * @param keptLogBytes the bytes of Raft logs that are purged before writes would be rejected
 */
public record DiskStatus(
    DiskLevel state, long freeBytes, long totalBytes, long rejectBelow, long keptLogBytes) {

  /** For callers that monitor no disk. */
  public static final DiskStatus UNLIMITED =
      new DiskStatus(DiskLevel.NORMAL, 1L << 60, 1L << 60, 0);

  private static final long MIB = 1 << 20;

  public DiskStatus(DiskLevel state, long freeBytes, long totalBytes, long rejectBelow) {
    this(state, freeBytes, totalBytes, rejectBelow, 0);
  }

  DiskStatus withKeptLog(long bytes) {
    return new DiskStatus(state, freeBytes, totalBytes, rejectBelow, bytes);
  }

  /**
   * Whether a replay of the Raft log must pause. It does so well before publishing would be
   * refused. But one that can end within half of the remaining space goes on, because it may bring
   * the deletion that frees the disk.
   *
   * @param unwrittenBytes what has arrived, and what the store has yet to write
   * @param missingBytes what has yet to arrive. It is written to both the log and the store
   */
  public boolean pausesReplay(long unwrittenBytes, long missingBytes) {
    long free = freeBytes - unwrittenBytes;
    return free < rejectBelow / 2 * 3 && free - 2 * missingBytes < rejectBelow / 2;
  }

  /**
   * Maps free disk space to a state, with hysteresis, so that a disk at a limit does not flap.
   *
   * @param unflushed what the store has yet to write. A flush without space would stop the node, so
   *     this may use only half of the margin. The rest of it counts as written
   */
  static DiskStatus of(DiskConfig config, DiskLevel before, long free, long total, long unflushed) {
    long reject = config.rejectBelow(total);
    long accept = config.acceptFrom(total);
    long excess = Math.max(0, unflushed - reject / 2);
    if (Math.max(0, free - excess) < (before == DiskLevel.FULL ? accept : reject)) {
      return new DiskStatus(DiskLevel.FULL, free, total, accept);
    }
    long warn = config.warnBelow(total);
    boolean low = free < (before == DiskLevel.NORMAL ? warn : warn / 10 * 11);
    return new DiskStatus(low ? DiskLevel.WARN : DiskLevel.NORMAL, free, total, reject);
  }

  /** In whole MiB, for log lines and error messages. */
  @Override
  public String toString() {
    return "%d MiB of %d MiB free (writes are %s %d MiB)"
        .formatted(
            freeBytes / MIB,
            totalBytes / MIB,
            state == DiskLevel.FULL ? "accepted again at" : "refused below",
            rejectBelow / MIB);
  }
}
