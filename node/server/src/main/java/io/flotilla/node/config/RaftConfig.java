package io.flotilla.node.config;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * How this node takes part in Raft. Keys {@code raft.*}.
 *
 * @param host Address to listen on for other nodes. They connect to the host that {@code
 *     cluster.nodes} names. Default: {@code 0.0.0.0}, every interface; the loopback interface if
 *     {@code cluster.nodes} names that. Set it to listen on one interface only.
 * @param port Port to listen on for other nodes. Default: the Raft port in {@code cluster.nodes};
 *     for a node that joins, {@code node.raft-port} or else 9097. Set it if the port that others
 *     connect to is mapped to another one, as with containers.
 * @param electionTimeoutMin Shortest time without a heartbeat after which a follower starts an
 *     election. The leader sends heartbeats at half this interval. Default 800 ms. Lower it for
 *     faster fail-over when a leader hangs; raise it if garbage collection or a busy machine
 *     deposes healthy leaders.
 * @param electionTimeoutMax Longest election timeout. Each follower picks a random timeout, so that
 *     two rarely start an election at the same time. Default 1400 ms. Change it together with
 *     {@code raft.election-timeout-min}.
 * @param entryBytesMax Largest Raft entry; it must hold {@code batch.max-bytes}. Larger batches
 *     take several entries. Default 2 MiB. Raise it on all nodes before {@code batch.max-bytes};
 *     each Raft group then takes more direct memory. Lower it after that setting: a node does not
 *     start while its logs have larger entries.
 * @param segmentBytes Largest file of a Raft log. Whole files are purged. Files are smaller where
 *     many groups share {@code memory.raft-cache}. Default 16 MiB. Lower it to purge in smaller
 *     steps.
 * @param checkpointBytes The store is flushed after this many bytes were written, so that the Raft
 *     log can be purged. A restart replays at most about this much. Default 64 MiB. Lower it for
 *     faster restarts; raise it for fewer, larger files.
 * @param checkpointInterval The store is flushed at least this often while anything is written.
 *     Default 30 s. Lower it to replay less after a crash of a quiet node.
 * @param balanceHold Delay before preferred-leader election: the preferred node must have been
 *     healthy and caught up for this long. Up to three times as long while another replica is down,
 *     and six times for a coordinator that waits for a consumer. No leadership returns while a
 *     replica catches up. Default 10 s. Raise it if leaderships move too often; lower it to balance
 *     load sooner after a restart.
 * @param logKeepBytes Bytes of each group's Raft log that are kept for a replica that is down or
 *     behind, even on a full disk and after a restart. Fewer if the entries are so small that they
 *     would take a tenth of the heap. Default 128 MiB. Lower it on small disks with many groups.
 * @param logKeepBytesMax Bytes that all Raft logs of the node together may keep beyond {@code
 *     raft.log-keep-bytes}. They are freed before publishing would be refused. A replica that
 *     missed more is rebuilt from a peer. 0 = only what a running rebuild needs. Default: a tenth
 *     of the disk. Raise it to catch up from the log after longer outages.
 * @param rebuildsMax Maximum number of this node's replicas that are rebuilt at the same time; the
 *     others wait. Default 2. Raise it on nodes with many small partitions.
 * @param rebuildBytesPerSecond Bytes per second that all rebuilds of this node together read from
 *     their peers, on top of what is published to those partitions meanwhile. The last step of a
 *     rebuild is not limited. 0 = no limit. Default 64 MiB. Raise it to restore lost replicas
 *     sooner; lower it to leave more disk and network bandwidth for clients.
 * @param stopWaitMax Longest time that a stopping node waits for replicas on other nodes to be
 *     rebuilt or to catch up. Stopping earlier would leave their partitions without a majority.
 *     Default 30 s. Raise it if rebuilds take long. The shutdown grace period ({@code
 *     stop_grace_period}, {@code terminationGracePeriodSeconds}) must allow 15 s more.
 * @param cacheBytes heap that the entries of all groups' logs may take together, from {@link
 *     MemoryPlan}; not a key of its own. 0 = no shared limit
 * @param keptHeapBytes heap for the index of entries that are kept for other replicas, from {@link
 *     MemoryPlan}; not a key of its own
 */
public record RaftConfig(
    String host,
    int port,
    Duration electionTimeoutMin,
    Duration electionTimeoutMax,
    int entryBytesMax,
    long segmentBytes,
    long checkpointBytes,
    Duration checkpointInterval,
    Duration balanceHold,
    long logKeepBytes,
    long logKeepBytesMax,
    int rebuildsMax,
    long rebuildBytesPerSecond,
    Duration stopWaitMax,
    long cacheBytes,
    long keptHeapBytes) {

  /** The value of {@link #logKeepBytesMax} if it is not set. */
  static final long TENTH_OF_DISK = -1;

  /** The maximum bytes that Raft adds to an entry's data. */
  private static final int ENTRY_OVERHEAD = 64 << 10;

  private static final Duration HEARD_WITHIN_MIN = Duration.ofSeconds(2);

  /** Keeps the heartbeat interval below 5 s. A node that is silent for 5 s gets no new replicas. */
  private static final Duration ELECTION_TIMEOUT_MIN_MAX = Duration.ofSeconds(8);

  private static final Duration STOP_WAIT_MAX_MAX = Duration.ofMinutes(10);

  public static RaftConfig defaults() {
    return ConfigLoader.DEFAULTS.raft();
  }

  /** Returns a copy with another listen address. */
  public RaftConfig at(String otherHost, int otherPort) {
    return with(otherHost, otherPort, cacheBytes, keptHeapBytes);
  }

  /** Returns a copy with other limits for the heap. */
  public RaftConfig withHeap(long cache, long kept) {
    return with(host, port, cache, kept);
  }

  private RaftConfig with(String otherHost, int otherPort, long cache, long kept) {
    return new RaftConfig(
        otherHost,
        otherPort,
        electionTimeoutMin,
        electionTimeoutMax,
        entryBytesMax,
        segmentBytes,
        checkpointBytes,
        checkpointInterval,
        balanceHold,
        logKeepBytes,
        logKeepBytesMax,
        rebuildsMax,
        rebuildBytesPerSecond,
        stopWaitMax,
        cache,
        kept);
  }

  /** {@link #logKeepBytesMax} on a disk of this size. */
  public long logBudget(long diskBytes) {
    return logKeepBytesMax == TENTH_OF_DISK ? diskBytes / 10 : logKeepBytesMax;
  }

  /** The heartbeat interval of an idle leader. */
  public Duration heartbeat() {
    return electionTimeoutMin.dividedBy(2);
  }

  /** A healthy follower responds within this time: four heartbeats, and at least 2 s. */
  public Duration heardWithin() {
    Duration heartbeats = heartbeat().multipliedBy(4);
    return heartbeats.compareTo(HEARD_WITHIN_MIN) < 0 ? HEARD_WITHIN_MIN : heartbeats;
  }

  /** The size of the largest entry, including Raft's overhead. */
  public int requestBytesMax() {
    return entryBytesMax + ENTRY_OVERHEAD;
  }

  /** Direct memory per group: the write buffer of its log, which must hold one request. */
  public int directBytesPerGroup() {
    return requestBytesMax() + ENTRY_OVERHEAD;
  }

  /** Returns all validation errors; empty if there are none. */
  public List<String> validate() {
    List<String> faults = new ArrayList<>();
    if (host.isBlank()) {
      faults.add("raft.host must not be empty");
    }
    if (port < 1 || port > 65_535) {
      faults.add("raft.port must be 1 to 65535");
    }
    if (electionTimeoutMin.toMillis() < 100
        || electionTimeoutMin.compareTo(ELECTION_TIMEOUT_MIN_MAX) > 0) {
      faults.add("raft.election-timeout-min must be 100ms to 8s");
    }
    if (electionTimeoutMax.compareTo(electionTimeoutMin.multipliedBy(5).dividedBy(4)) < 0) {
      faults.add("raft.election-timeout-max must be at least 1.25 times raft.election-timeout-min");
    }
    if (entryBytesMax < 64 << 10 || entryBytesMax > 16 << 20) {
      faults.add("raft.entry-bytes-max must be 64KiB to 16MiB");
    }
    if (segmentBytes < 4L * entryBytesMax) {
      faults.add("raft.segment-bytes must be at least four times raft.entry-bytes-max");
    }
    if (checkpointBytes < 1 << 20) {
      faults.add("raft.checkpoint-bytes must be at least 1MiB");
    }
    if (logKeepBytes < 0) {
      faults.add("raft.log-keep-bytes must not be negative");
    }
    if (rebuildsMax < 1 || rebuildsMax > 16) {
      faults.add("raft.rebuilds-max must be 1 to 16");
    }
    if (rebuildBytesPerSecond != 0 && rebuildBytesPerSecond < 1 << 20) {
      faults.add("raft.rebuild-bytes-per-second must be 0 or at least 1MiB");
    }
    if (stopWaitMax.compareTo(STOP_WAIT_MAX_MAX) > 0) {
      faults.add("raft.stop-wait-max must be 0s to 10m");
    }
    return faults;
  }
}
