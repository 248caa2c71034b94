package io.flotilla.node.raft.disk;

import io.flotilla.node.raft.disk.DurableIndexes.DurableIndex;
import io.flotilla.node.raft.group.RaftGroupUuids;
import io.flotilla.work.TaskThread;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.TreeMap;
import org.apache.ratis.server.RaftServer;

/**
 * Records the last durable index of each Raft log: without a sync every 50 ms in which that
 * changed, which a process that is killed leaves behind, and synced each second, for a power cut,
 * and at a clean stop. With each flush would double the syncs. One thread for all groups;
 * thread-safe.
 */
public final class DurableIndexWriter implements AutoCloseable {

  private static final Duration EVERY = Duration.ofMillis(50);
  private static final long SYNC_NANOS = 1_000_000_000;

  private final Path file;
  private final Path unsynced;
  private final RaftLogProgress progress;
  private final TaskThread thread =
      new TaskThread(
          "flotilla-durable-index",
          "could not write the durable indexes of the Raft logs; retrying");
  private DurableIndexes written;
  private DurableIndexes synced;
  private long syncedAt = System.nanoTime();

  /**
   * @param dir the folder of Raft
   * @param groups those that are open; may change at any time
   */
  public DurableIndexWriter(Path dir, RaftServer server, RaftGroupUuids ids, Set<Long> groups) {
    this.file = dir.resolve(DurableIndexes.FILE);
    this.unsynced = unsyncedFile(file);
    this.progress = new RaftLogProgress(server, ids, groups);
    try {
      DurableIndexes known = DurableIndexes.read(file);
      if (known == null) {
        Files.createDirectories(file.toAbsolutePath().getParent());
        known = DurableIndexes.NONE;
        known.write(file);
      }
      synced = known;
      written = known.and(DurableIndexes.read(unsynced));
      written.writeUnsynced(unsynced);
    } catch (IOException e) {
      throw new UncheckedIOException(file + " cannot be read or written", e);
    }
  }

  public void start() {
    thread.repeat(EVERY, EVERY, () -> keep(false));
  }

  /** The file beside it that is not synced. */
  static Path unsyncedFile(Path file) {
    return file.resolveSibling(file.getFileName() + ".unsynced");
  }

  // Guards the order of reading, writing and forgetting.
  private synchronized void keep(boolean sync) {
    TreeMap<Long, DurableIndex> next = new TreeMap<>(written.byGroup());
    progress.get().forEach((group, index) -> next.merge(group, index, DurableIndexWriter::newer));
    write(new DurableIndexes(next), sync || System.nanoTime() - syncedAt >= SYNC_NANOS);
  }

  private static DurableIndex newer(DurableIndex before, DurableIndex now) {
    return before.isRemoved() ? before : now;
  }

  /** Durably, before the group's log is deleted: that it will be missing is no damage. */
  synchronized void removed(long group) {
    TreeMap<Long, DurableIndex> next = new TreeMap<>(written.byGroup());
    next.put(group, DurableIndex.REMOVED);
    write(new DurableIndexes(next), true);
  }

  /** Nothing durable tells of these groups any more, and their numbers do not come back. */
  synchronized void forget(Collection<Long> groups) {
    TreeMap<Long, DurableIndex> next = new TreeMap<>(written.byGroup());
    next.keySet().removeAll(groups);
    write(new DurableIndexes(next), true);
  }

  private void write(DurableIndexes next, boolean sync) {
    try {
      if (!next.equals(written)) {
        next.writeUnsynced(unsynced);
        written = next;
      }
      if (sync && !next.equals(synced)) {
        next.write(file);
        synced = next;
        syncedAt = System.nanoTime();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(file + " cannot be written", e);
    }
  }

  /** Writes down the last word. The logs must still be open. */
  @Override
  public void close() {
    thread.execute(() -> keep(true));
    thread.finish();
  }
}
