package io.flotilla.node.disk;

/**
 * A node's disk at one moment; if its folders lie on several, the one with the least to spare.
 *
 * @param freeBytes free disk space
 * @param totalBytes the disk's size
 * @param refuseBelow free bytes below which writes are refused now; of a full disk those from which
 *     on it takes them again
 */
public record DiskStatus(DiskLevel state, long freeBytes, long totalBytes, long refuseBelow) {

  private static final long MIB = 1 << 20;

  /** In whole MiB, for log lines and refusals. */
  @Override
  public String toString() {
    return "%d MiB of %d MiB free (writes are %s %d MiB)"
        .formatted(
            freeBytes / MIB,
            totalBytes / MIB,
            state == DiskLevel.FULL ? "taken again from" : "refused below",
            refuseBelow / MIB);
  }
}
