package io.flotilla.node.config;

import java.util.ArrayList;
import java.util.List;

/**
 * Limits for all memory of a node, except the memory of its connections. Keys {@code memory.*}.
 * Each defaults to 0. {@link MemoryPlan} then derives the value from the memory of the machine or
 * container and from Java's own limits (-Xmx, -XX:MaxDirectMemorySize).
 *
 * @param storeBytes Block cache and write buffers of the store together, outside the heap. Key
 *     {@code memory.store}. Default: 0, which means: the larger of 1/64 of the memory (at most 512
 *     MiB) and a quarter of the heap (at most 2 GiB). This is capped at the memory left after heap,
 *     direct memory and 256 MiB, but is at least 96 MiB. Raise it for fewer disk reads of keys; the
 *     page cache, through which events are read, becomes smaller.
 * @param writeBufferBytes The part of {@code memory.store} that unflushed writes may fill. Key
 *     {@code memory.write-buffers}. Default: 0, which means: half of it, at most 128 MiB. Raise it
 *     for fewer, larger files; a restart after a crash replays more.
 * @param raftCacheBytes Heap for the newest entries of all Raft logs together, divided by the
 *     number of groups. Key {@code memory.raft-cache}. Default: 0, which means: 17 % of the heap.
 *     Raise it so that followers that were briefly offline are served from memory.
 * @param openFilesMax Maximum number of files that the store keeps open. Raft logs need two more
 *     for each Raft group. Default: 0, which means: 512, or a quarter of {@code ulimit -n} if that
 *     is less. Raise it if a large store reopens files often.
 */
public record MemoryConfig(
    long storeBytes, long writeBufferBytes, long raftCacheBytes, int openFilesMax) {

  static final int OPEN_FILES_MIN = 64;

  private static final long MIB = 1 << 20;

  public static MemoryConfig defaults() {
    return ConfigLoader.DEFAULTS.memory();
  }

  /** Returns all validation errors; empty if there are none. */
  public List<String> validate() {
    List<String> faults = new ArrayList<>();
    if (storeBytes != 0 && storeBytes < 2 * MIB) {
      faults.add("memory.store must be 0 or at least 2MiB");
    }
    if (writeBufferBytes != 0 && writeBufferBytes < MIB) {
      faults.add("memory.write-buffers must be 0 or at least 1MiB");
    }
    if (storeBytes != 0 && writeBufferBytes > storeBytes) {
      faults.add("memory.write-buffers must not be above memory.store");
    }
    if (raftCacheBytes != 0 && raftCacheBytes < 4 * MIB) {
      faults.add("memory.raft-cache must be 0 or at least 4MiB");
    }
    if (openFilesMax != 0 && openFilesMax < OPEN_FILES_MIN) {
      faults.add("memory.open-files-max must be 0 or at least " + OPEN_FILES_MIN);
    }
    return faults;
  }
}
