package io.flotilla.node.core.log;

import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All kinds of rows that a partition has beside its {@link EventStore}. They are deleted with their
 * partition, copied to new replicas, and compared between replicas. Every key starts with the
 * partition's {@link KeyPrefix}; the comments give the rest of the key, with sizes in bytes.
 *
 * <p>An older version cannot open a store that has an unknown column family, so a new table would
 * prevent a rollback. A new kind therefore takes the next free tag: the byte after the key prefix
 * in the default column family. Add it at the end, because nodes compare rows in this order.
 */
public enum RowKind {
  /** Nothing → PartitionState. Every stored partition has this row, and a copy begins with it. */
  STATE(Table.PARTITIONS, Restore.REBUILDS),
  /** Level (8), block (8) → its largest timestamp (8); see TimeBlocks. */
  TIMES(Table.TIMES, Restore.REBUILDS),
  /** First offset of a batch, about every MiB (8) → LogMark. */
  MARKS(Table.MARKS, Restore.REBUILDS),
  /** Nothing → HistoryList. */
  HISTORIES(Table.HISTORIES, Restore.COPIES),
  /** First offset (8) → Segment. A restored partition begins its own backup. */
  SEGMENTS(Table.HISTORIES, Restore.DROPS),
  /** Producer id (8) → ProducerState. Only the cluster that issued an id accepts it. */
  PRODUCERS(Table.PRODUCERS, Restore.DROPS),
  /** Owner (8) → UserProducers. And nothing → the producer id (8) at which the sweep continues. */
  PRODUCER_USERS(Table.PRODUCER_USERS, Restore.DROPS),
  /** Shortened event key → KeyState: its latest event, as far as the log was compacted. */
  KEYS(Table.KEYS, Restore.REBUILDS),
  /** First offset of a batch (8), first delta (8) → SupersededEvents that are still in it. */
  SUPERSEDED(Table.SUPERSEDED, Restore.REBUILDS),
  /**
   * When it may be deleted (8), offset of the tombstone (8) → its shortened key. The time is
   * Long.MAX_VALUE until its retention begins.
   */
  TOMBSTONES(Table.TOMBSTONES, Restore.REBUILDS),
  /** Consumer group's name → OffsetState. */
  COMMITTED_OFFSETS(Table.COMMITTED_OFFSETS, Restore.COPIES),
  /** A coordinator's consumer groups and members; see GroupKeys. */
  GROUPS(Table.GROUPS, Restore.COPIES),
  /** The open events of work groups; see WorkRows. */
  WORK(0, Restore.COPIES),
  /** Number (8) → ScheduledRow. */
  SCHEDULED(1, Restore.COPIES),
  /** Name → number (8). */
  SCHEDULED_BY_NAME(2, Restore.REBUILDS),
  /** Due time (8), number (8) → nothing; for scheduled events that wait. */
  SCHEDULED_BY_DUE_TIME(3, Restore.REBUILDS),
  /** When it is forgotten (8), number (8) → nothing; for the other scheduled events. */
  SCHEDULED_BY_EXPIRY(4, Restore.REBUILDS),
  /** In a coordinator: transactional id → TransactionState. */
  TRANSACTION_NAMES(5, Restore.DROPS),
  /** Transactional id → nothing; while its transaction is open, or lacks markers. */
  UNFINISHED_TRANSACTIONS(6, Restore.DROPS),
  /** The transactional ids of each user by their last use; see ExpiryIndex. */
  TRANSACTION_NAMES_BY_USE(7, Restore.DROPS),
  /** Producer id (8) → PartitionTransaction, from its first write until its marker. */
  OPEN_TRANSACTIONS(8, Restore.DROPS),
  /** Producer id (8) → PartitionTransaction, as of its last marker. */
  CLOSED_TRANSACTIONS(9, Restore.DROPS),
  /** The closed transactions of producers that have written here, by age; see ExpiryIndex. */
  CLOSED_TRANSACTIONS_BY_AGE(10, Restore.DROPS),
  /** Likewise, for the other producers. */
  UNUSED_TRANSACTIONS_BY_AGE(11, Restore.DROPS),
  /** Producer id (8), end offset (8) → first offset (8); see AbortedRanges. */
  ABORTED(12, Restore.COPIES),
  /** End offset (8), producer id (8) → first offset (8). */
  ABORTED_BY_END(13, Restore.REBUILDS),
  /**
   * Length (1) and name of a consumer group, producer id (8) → PendingOffset. With 0 for the id →
   * the ids (8 each) of the group's rows.
   */
  PENDING_OFFSETS(14, Restore.DROPS),
  /** In a coordinator: owner (8), id of a committed atomic publish → AtomicCall. */
  CALL_IDS(16, Restore.COPIES),
  /** Those of each user by the time at which they expire; see ExpiryIndex. */
  CALL_IDS_BY_EXPIRY(17, Restore.REBUILDS),
  /** Until an import ends: nothing → the ImportTransactions with the last applied log. */
  APPLIED_IMPORT(20, Restore.DROPS),
  /** During a restore: point (8), position (8) → an ImportTransactions that is staged. */
  STAGED_IMPORTS(21, Restore.DROPS),
  /** Index (8) → the content of a CommandPiece. And nothing → the latest, without its content. */
  COMMAND_PIECES(22, Restore.DROPS),
  /** Number (8) → when it expires (8), the key in CALL_IDS. And 0 (8) → the last number (8). */
  CALL_IDS_BY_NUMBER(23, Restore.REBUILDS),
  /** Reader (8), consumer group's name → ResumePoint. */
  RESUME_POINTS(24, Restore.DROPS),
  ;

  /** What a restore from a backup does about a kind. RestoredRowsTest checks it. */
  public enum Restore {
    /** The backup saves the rows, and an import command writes them again. */
    COPIES,
    /** They follow from other rows. An import writes them, or the next compaction. */
    REBUILDS,
    /** A restored partition has none. */
    DROPS
  }

  /** The tables that hold rows of partitions. */
  public static final List<Table> TABLES =
      Stream.of(values()).map(RowKind::table).distinct().toList();

  private static final int NO_TAG = -1;

  private final Table table;
  private final int tag;
  private final Restore restore;

  RowKind(int tag, Restore restore) {
    this.table = Table.DEFAULT;
    this.tag = tag;
    this.restore = restore;
  }

  RowKind(Table table, Restore restore) {
    this.table = table;
    this.tag = NO_TAG;
    this.restore = restore;
  }

  public Table table() {
    return table;
  }

  public Restore restore() {
    return restore;
  }

  /** A row's whole key in its table. */
  public byte[] key(KeyPrefix prefix, byte[] rest) {
    return tag == NO_TAG
        ? prefix.key(rest)
        : prefix.key(ByteBuffer.allocate(1 + rest.length).put((byte) tag).put(rest).array());
  }

  /** The lowest key of a partition's rows of this kind. */
  public byte[] from(KeyPrefix prefix) {
    return key(prefix, this == SEGMENTS ? new byte[1] : Keys.FIRST);
  }

  /** The end of those keys, exclusive. */
  public byte[] to(KeyPrefix prefix) {
    if (this == HISTORIES) {
      return SEGMENTS.from(prefix);
    }
    return tag == NO_TAG ? prefix.to() : prefix.key(new byte[] {(byte) (tag + 1)});
  }

  public byte @Nullable [] get(View view, KeyPrefix prefix, byte[] rest) {
    return view.get(table, key(prefix, rest));
  }

  /** All of a partition's rows of this kind. */
  public View.Cursor scan(View view, KeyPrefix prefix) {
    return view.scan(table, from(prefix), to(prefix));
  }

  public void put(WriteBatch batch, KeyPrefix prefix, byte[] rest, byte[] value) {
    batch.put(table, key(prefix, rest), value);
  }

  public void delete(WriteBatch batch, KeyPrefix prefix, byte[] rest) {
    batch.delete(table, key(prefix, rest));
  }
}
