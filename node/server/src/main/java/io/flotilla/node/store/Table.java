package io.flotilla.node.store;

/** The tables of a node's store: RocksDB's column families. Keys are ordered as unsigned bytes. */
public enum Table {
  /**
   * How far each Raft group has been applied: group number (8) → AppliedState. And its history:
   * group number (8), term (8) → the leader's process (8), index of its last command (8).
   */
  RAFT,
  /**
   * Raft group (8), partition id (8) → nothing: the partitions for which the group's log has a
   * command (core.log.CarriedPartitions).
   */
  CARRIED,
  /**
   * Partition id (8) → its key prefix (8), if that is not the first one, and the prefix of its
   * events (8), if that differs (core.log.KeyPrefix). And Raft group (8), partition id or 0 (8) →
   * the progress of a rebuild (core.log.CopyRows).
   */
  PLACES,
  /** Key prefix (8) → PartitionState. */
  PARTITIONS,
  /** Key prefix (8), first offset (8) → BatchRow. */
  EVENTS,
  /** Key prefix (8), level (8), block (8) → its largest timestamp (8) (core.log.TimeBlocks). */
  TIMES,
  /** Key prefix (8), first offset of a batch about every MiB (8) → LogMark. */
  MARKS,
  /**
   * Key prefix (8) → HistoryList (core.log.Histories). And key prefix (8), first offset (8) →
   * Segment (core.log.SegmentRows): an older version could not open a store with another table.
   */
  HISTORIES,
  /** Key prefix (8), producer id (8) → ProducerState. */
  PRODUCERS,
  /**
   * Key prefix (8), owner (8) → UserProducers. And key prefix (8) → the producer id (8) at which
   * the sweep continues (core.log.Producers).
   */
  PRODUCER_USERS,
  /**
   * Key prefix (8), shortened event key → KeyState: its latest event, as far as it was compacted.
   */
  KEYS,
  /**
   * Key prefix (8), first offset of a batch (8), first delta (8) → SupersededEvents, still in it.
   */
  SUPERSEDED,
  /**
   * Key prefix (8), when it may be deleted (8), offset of the tombstone (8) → its shortened key.
   * The time is Long.MAX_VALUE until its retention begins.
   */
  TOMBSTONES,
  /** Key prefix (8), consumer group's name → OffsetState: the group's committed offset. */
  COMMITTED_OFFSETS,
  /** Key prefix (8), then a key from core.group.GroupKeys: consumer groups and members. */
  GROUPS,
  /**
   * Key prefix (8), kind (1), then a key of that kind: work groups (core.log.WorkRows) and
   * scheduled events (core.log.ScheduleRows). It is RocksDB's default column family, so version 0.1
   * can still open the store.
   */
  QUEUES,
  /** The metadata group's own keys. */
  METADATA
}
