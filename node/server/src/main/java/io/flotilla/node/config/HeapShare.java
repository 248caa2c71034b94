package io.flotilla.node.config;

import io.flotilla.batch.BatchLimits;

/**
 * The division of the heap. Limits that are chosen one by one add up to more than there is, so each
 * large cache and queue takes its size from this table, whose shares add up to 100 %. {@link
 * MemoryPlan} applies the settings that override a share.
 */
public enum HeapShare {
  /** Open calls and their requests, also while these wait for a partition or a coordinator. */
  CALLS(25),
  /** Raft entries that are not applied yet, or not yet sent to every follower. */
  RAFT_CACHE(17),
  /** The index of the Raft entries that are kept on disk for absent replicas. */
  RAFT_INDEX(10),
  /** Segments that the backup builds, uploads or reads back. */
  BACKUP(10),
  /** Segments and manifests that a restore reads. */
  RESTORE(8),
  /** Blocks of evicted events that were loaded from the bucket for readers. */
  EVICTED_BLOCKS(4),
  /** The newest batches of partitions whose end is being read. */
  TAIL_CACHE(3),
  /** The state of recently active producers. */
  PRODUCER_CACHE(1),
  /** The keys that wait in work groups. */
  WORK_KEYS(4),
  /** The batches that work groups have decoded. */
  WORK_EVENTS(3),
  /** Members of Kafka's classic groups that are joining. */
  KAFKA_JOINS(3),
  /** Commands that wait for a coordinator's log. */
  COORDINATOR_COMMANDS(2),
  /** Metadata, consumer groups, connections, and short tasks such as a step of compaction. */
  RESERVE(10);

  /** The maximum heap of this process. */
  public static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /** See {@link #eventBytesMax}. */
  public static final int HEAP_PER_EVENT_BYTE = 48;

  private final int percent;

  HeapShare(int percent) {
    this.percent = percent;
  }

  /** This share of the process's heap. */
  public long bytes() {
    return of(HEAP_BYTES);
  }

  long of(long heapBytes) {
    return heapBytes * percent / 100;
  }

  /**
   * How many batches may be compacted at a time. One of 16 MiB takes up to 85 MiB. Such batches are
   * rare, and the reserve alone would make all Raft groups wait for each other.
   */
  public static int compactionsMax() {
    return (int) Math.max(1, HEAP_BYTES / (256 << 20));
  }

  /**
   * The limit on unfinished transactions. Usually they fit the reserve, but the checkpoint of a
   * large stream job would not. It relies on the other shares not being full.
   */
  public static long transactionBytesMax() {
    return HEAP_BYTES / 5;
  }

  /**
   * The largest event or record batch that a topic's setting can allow. Under overload, about ten
   * copies are in no share: they are being applied, saved, compacted or scanned.
   */
  public static int eventBytesMax() {
    return (int) Math.min(BatchLimits.MESSAGE_BYTES_MAX, HEAP_BYTES / HEAP_PER_EVENT_BYTE);
  }
}
