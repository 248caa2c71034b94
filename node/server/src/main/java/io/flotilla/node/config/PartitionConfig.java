package io.flotilla.node.config;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * How this node serves partitions. Keys {@code partitions.*}.
 *
 * @param inFlightBytesMax Maximum bytes of batches that are proposed and not yet applied, for each
 *     partition. Beyond it a unary publish is refused with THROTTLED and a stream is paused.
 *     Default 16 MiB. Raise it if a single partition is throttled while the node has memory to
 *     spare.
 * @param nodeInFlightBytesMax Maximum bytes of proposed, not yet applied batches for all partitions
 *     of the node together; not a key of its own. {@link MemoryPlan} makes it half of the heap for
 *     calls.
 * @param maxPerNode Maximum number of partition replicas on a node. A topic that would exceed it is
 *     refused with PARTITION_LIMIT. Default 5000. Raise it on nodes with more memory.
 * @param groupsPerTopic Number of Raft groups that each node leads for one topic. The topic's
 *     partitions share them, so one Raft entry can carry batches of several partitions. Applies
 *     when a topic is created. Default 1. Raise it on nodes with many processors, if a single topic
 *     is limited by the threads that write and apply its log.
 * @param groupsPerNode Average number of Raft groups per node, for each replication factor, above
 *     which new topics share existing groups. Fewer groups need less CPU time for the same events.
 *     Groups that store 16 GiB or get 4 MiB a second do not count, until a node has 32. The
 *     metadata leader's value applies when a topic is created. Default: two for each processor or
 *     one for each 64 GiB of disk, whichever is more, from 6 to 32. Raise it before you create the
 *     topics of a cluster that will grow more than threefold, because replicas move by group.
 * @param groupsMax Hard limit on the Raft groups of a node; not a key of its own. A topic that asks
 *     for dedicated groups beyond that is refused with PARTITION_LIMIT. {@link MemoryPlan} lowers
 *     it to what direct memory, open files and threads allow.
 * @param scrubInterval How often the replicas of each partition are read completely and compared,
 *     to find and repair disk corruption. 0 s = never. Default 7 d. Lower it to find corruption
 *     sooner; it costs disk reads.
 * @param scrubBytesPerSecond Bytes per second that each replica reads for scrubbing. All partitions
 *     that this node leads share the limit. Default 8 MiB. Raise it if a node holds more than can
 *     be read within {@code partitions.scrub-interval}.
 * @param replaceAfter How long a node must be unreachable before its replicas are rebuilt on other
 *     nodes, if there are enough nodes. An observer then also replaces it as a metadata voter.
 *     Nothing is replaced while more than a third of the nodes are unreachable, since that suggests
 *     a network failure. 0 s = never. Default 15 min. Lower it to restore full replication sooner;
 *     raise it if nodes are often down for longer.
 * @param balanceAfter How long nodes must have been reachable before replicas move between them to
 *     balance the load. Load is measured by partitions, bytes stored and bytes written. 0 s = only
 *     for {@code flotilla cluster balance}. Default 1 min. Raise it if nodes often stop and start.
 */
public record PartitionConfig(
    long inFlightBytesMax,
    long nodeInFlightBytesMax,
    int maxPerNode,
    int groupsPerTopic,
    int groupsPerNode,
    int groupsMax,
    Duration scrubInterval,
    long scrubBytesPerSecond,
    Duration replaceAfter,
    Duration balanceAfter) {
  public static final int MAX_PER_NODE_DEFAULT = 5000;

  /** No default gives a node more shared Raft groups than this. */
  public static final int GROUPS_PER_BUSY_NODE = 32;

  /** Groups never split, and much larger ones would be hard to move. */
  private static final long DISK_BYTES_PER_GROUP = 64L << 30;

  private static final Duration SCRUB_INTERVAL_MIN = Duration.ofSeconds(1);
  private static final Duration REPLACE_AFTER_MIN = Duration.ofSeconds(10);

  private static final long SCRUB_RATE_MIN = 64L << 10;

  public static PartitionConfig defaults() {
    return ConfigLoader.DEFAULTS.partitions();
  }

  /** The default of {@link #groupsPerNode}. It rises by three, so that nodes lead equally many. */
  public static int groupsFor(int processors, long diskBytes) {
    long wanted = Math.max(2L * processors, diskBytes / DISK_BYTES_PER_GROUP);
    return (int) Math.min(GROUPS_PER_BUSY_NODE, 3 * Math.max(2, (wanted + 2) / 3));
  }

  /** Returns a copy with the limits that the machine's memory allows. */
  PartitionConfig within(long nodeInFlightBytes, int groups) {
    return with(nodeInFlightBytes, groups, balanceAfter);
  }

  /** Returns a copy with another minimum time that nodes must be responsive before balancing. */
  public PartitionConfig balancingAfter(Duration answering) {
    return with(nodeInFlightBytesMax, groupsMax, answering);
  }

  private PartitionConfig with(long otherNodeBytes, int otherGroupsMax, Duration otherAfter) {
    return new PartitionConfig(
        inFlightBytesMax,
        otherNodeBytes,
        maxPerNode,
        groupsPerTopic,
        groupsPerNode,
        otherGroupsMax,
        scrubInterval,
        scrubBytesPerSecond,
        replaceAfter,
        otherAfter);
  }

  /** Returns all validation errors; empty if there are none. */
  public List<String> validate() {
    List<String> faults = new ArrayList<>();
    if (inFlightBytesMax < 2L << 20) {
      faults.add("partitions.in-flight-bytes-max must be at least 2MiB");
    }
    if (maxPerNode < 1) {
      faults.add("partitions.max-per-node must be at least 1");
    }
    if (groupsPerTopic < 1) {
      faults.add("partitions.groups-per-topic must be at least 1");
    }
    if (groupsPerNode < 1) {
      faults.add("partitions.groups-per-node must be at least 1");
    }
    if (!scrubInterval.isZero() && scrubInterval.compareTo(SCRUB_INTERVAL_MIN) < 0) {
      faults.add("partitions.scrub-interval must be at least 1s, or 0s for never");
    }
    if (scrubBytesPerSecond < SCRUB_RATE_MIN) {
      faults.add("partitions.scrub-bytes-per-second must be at least 64KiB");
    }
    if (!replaceAfter.isZero() && replaceAfter.compareTo(REPLACE_AFTER_MIN) < 0) {
      faults.add("partitions.replace-after must be at least 10s, or 0s for never");
    }
    if (balanceAfter.isNegative()) {
      faults.add("partitions.balance-after must not be negative; 0s = never");
    }
    return faults;
  }
}
