package io.flotilla.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The division of a node's memory, open files and threads: as configured, or else derived from the
 * machine. {@link HeapShare} divides the heap. Pure.
 *
 * @param store block cache and write buffers, bytes outside the heap
 * @param writeBuffers the part of it for unflushed writes
 * @param raftCache heap for entries of all Raft logs together
 * @param groupsMax Raft groups that the node may hold: as configured, or fewer if there is not
 *     enough direct memory, open files or threads for them
 * @param openFilesMax files that the store keeps open
 * @param connectionsMax the number of client and node connections that the remaining resources
 *     allow
 */
public record MemoryPlan(
    Machine machine,
    long store,
    long writeBuffers,
    long raftCache,
    int groupsMax,
    int openFilesMax,
    int connectionsMax) {

  private static final long MIB = 1 << 20;
  private static final int OPEN_FILES_DEFAULT = 512;

  /** With a low open-file limit, the store and Raft each get the limit divided by this. */
  private static final int FILES_SHARE = 4;

  /** File descriptors for libraries, peers and the HTTP port. An idle node uses 160. */
  private static final int FILES_BESIDE = 300;

  private static final int FILES_PER_GROUP = 2;

  /** Threads for the JVM and for serving calls. An idle node has 95. */
  private static final int THREADS_BESIDE = 150;

  private static final int THREADS_PER_GROUP = 6;

  private static final long HEAP_PER_CONNECTION = 32 << 10;

  /** The minimum, however few file descriptors remain, because nodes must reach each other. */
  private static final int CONNECTIONS_MIN = 50;

  /** A lower connection limit causes a warning. */
  private static final int CONNECTIONS_FEW = 1_000;

  /** Direct memory for everything except Raft's write buffers, mostly for the transport. */
  private static final long DIRECT_BESIDE = 64 * MIB;

  /** Memory for threads, classes, compiled code, and allocator overhead. */
  private static final long PROCESS_BESIDE = 256 * MIB;

  private static final long STORE_MIN = 96 * MIB;

  /**
   * Divisor of machine memory for the store. Suits a default heap size, which suggests a shared
   * machine.
   */
  private static final int STORE_MACHINE_SHARE = 64;

  private static final long STORE_OF_MACHINE_MAX = 512 * MIB;

  /** Divisor of the heap for the store. Suits a heap set explicitly or by a container's limit. */
  private static final int STORE_HEAP_SHARE = 4;

  private static final long PUBLISH_MAX = 256 * MIB;

  /** Enough for the keys of ninety million batches. More would only shrink the page cache. */
  private static final long STORE_OF_HEAP_MAX = 2048 * MIB;

  /**
   * The resources of the machine.
   *
   * @param totalBytes memory of the machine or container
   * @param heapBytes maximum heap
   * @param directBytes maximum direct memory
   * @param processors at least 1
   * @param filesMax files and sockets that may be open; {@link #UNKNOWN} when that is not known
   * @param threadsMax threads that the process may have; {@link #UNKNOWN} when that is not known
   */
  public record Machine(
      long totalBytes,
      long heapBytes,
      long directBytes,
      int processors,
      long filesMax,
      long threadsMax) {

    public static final long UNKNOWN = Long.MAX_VALUE;
  }

  public static MemoryPlan of(NodeConfig config, Machine machine) {
    MemoryConfig memory = config.memory();
    long store =
        or(memory.storeBytes(), Math.max(derivedStore(machine), memory.writeBufferBytes()));
    int groups = groups(config, machine);
    long files =
        or(
            memory.openFilesMax(),
            Math.max(
                MemoryConfig.OPEN_FILES_MIN,
                Math.min(OPEN_FILES_DEFAULT, machine.filesMax / FILES_SHARE)));
    return new MemoryPlan(
        machine,
        store,
        or(memory.writeBufferBytes(), Math.min(store / 2, 128 * MIB)),
        or(memory.raftCacheBytes(), Math.max(4 * MIB, HeapShare.RAFT_CACHE.of(machine.heapBytes))),
        groups,
        (int) files,
        connections(machine, files + (long) FILES_PER_GROUP * groups + FILES_BESIDE));
  }

  private static int connections(Machine machine, long filesBeside) {
    return (int)
        Math.max(
            CONNECTIONS_MIN,
            Math.min(machine.filesMax - filesBeside, machine.heapBytes / HEAP_PER_CONNECTION));
  }

  /**
   * The store's default memory. It grows with the heap, which indicates this node's share of the
   * machine. It is capped at what remains after heap, direct memory and process overhead.
   */
  private static long derivedStore(Machine machine) {
    long wanted =
        Math.max(
            Math.min(machine.totalBytes / STORE_MACHINE_SHARE, STORE_OF_MACHINE_MAX),
            Math.min(machine.heapBytes / STORE_HEAP_SHARE, STORE_OF_HEAP_MAX));
    long left = machine.totalBytes - machine.heapBytes - machine.directBytes - PROCESS_BESIDE;
    return Math.max(STORE_MIN, Math.min(wanted, left));
  }

  /** The heap for the index of log entries that are kept for other replicas. */
  public long keptLogHeap() {
    return HeapShare.RAFT_INDEX.of(machine.heapBytes);
  }

  /** The size of a share, after the settings that override it. */
  long heap(NodeConfig config, HeapShare share) {
    return switch (share) {
      case CALLS -> grpc(config).callBytesMax();
      case RAFT_CACHE -> raftCache;
      default -> share.of(machine.heapBytes);
    };
  }

  /** The partition settings, with derived values filled in. */
  public PartitionConfig partitions(NodeConfig config) {
    return config.partitions().within(grpc(config).callBytesMax() / 2, groupsMax);
  }

  /** The gRPC settings, with derived values filled in. */
  public GrpcConfig grpc(NodeConfig config) {
    GrpcConfig grpc = config.grpc();
    long share = Math.min(HeapShare.CALLS.of(machine.heapBytes) / 2, PUBLISH_MAX);
    return grpc.within(
        or(grpc.publishBytesMax(), Math.max(GrpcConfig.PUBLISH_WINDOW_BYTES, share)),
        (int) or(grpc.connectionsMax(), connectionsMax));
  }

  /**
   * The direct memory that callers may hold beside the write buffers of this many Raft groups. A
   * third of what is free remains for replication and the allocator. The largest message fits.
   */
  public long bufferBytes(NodeConfig config, int groups) {
    long free = machine.directBytes - (long) groups * config.raft().directBytesPerGroup();
    long bytes = Math.min(free / 3 * 2, 2 * grpc(config).callBytesMax());
    return Math.max(bytes, 2L * config.grpc().messageBytesMax());
  }

  private static int groups(NodeConfig config, Machine machine) {
    long buffers = Math.max(0, machine.directBytes - DIRECT_BESIDE);
    long most =
        Math.min(
            buffers / config.raft().directBytesPerGroup(),
            Math.min(
                machine.filesMax / FILES_SHARE / FILES_PER_GROUP,
                (machine.threadsMax - THREADS_BESIDE) / THREADS_PER_GROUP));
    return (int) Math.min(config.partitions().groupsMax(), Math.max(1, most));
  }

  private static long or(long configured, long derived) {
    return configured == 0 ? derived : configured;
  }

  /** Warnings for the operator about limits that exceed the machine; empty if there are none. */
  public List<String> warnings(NodeConfig config) {
    List<String> warnings = new ArrayList<>();
    long sum = machine.heapBytes + machine.directBytes + store + PROCESS_BESIDE;
    if (sum > machine.totalBytes) {
      warnings.add(
          "heap, direct memory, store and 256 MiB of process overhead may grow to "
              + mib(sum)
              + ", but total memory is "
              + mib(machine.totalBytes)
              + ": lower -Xmx, -XX:MaxDirectMemorySize or memory.store");
    }
    long heap = Stream.of(HeapShare.values()).mapToLong(share -> heap(config, share)).sum();
    // The smallest pool for calls exceeds its share of a heap below 288 MiB by a little.
    if (heap > machine.heapBytes + machine.heapBytes / 20) {
      warnings.add(
          "the limits on memory add up to "
              + mib(heap)
              + " of a heap of "
              + mib(machine.heapBytes)
              + ": raise -Xmx, or lower memory.raft-cache, grpc.publish-bytes-max or"
              + " grpc.message-bytes-max");
    }
    if (connectionsMax < CONNECTIONS_FEW) {
      warnings.add(
          "no more than "
              + connectionsMax
              + " connections are possible: the open file limit is "
              + machine.filesMax
              + ", and the rest is reserved for the store and Raft; raise ulimit -n");
    }
    return warnings;
  }

  /** A one-line summary. */
  @Override
  public String toString() {
    return "total=%s heap=%s direct=%s store=%s write-buffers=%s raft-cache=%s groups-max=%d"
            .formatted(
                mib(machine.totalBytes),
                mib(machine.heapBytes),
                mib(machine.directBytes),
                mib(store),
                mib(writeBuffers),
                mib(raftCache),
                groupsMax)
        + " store-files-max="
        + openFilesMax
        + " connections-max="
        + connectionsMax;
  }

  private static String mib(long bytes) {
    return bytes / MIB + "MiB";
  }
}
