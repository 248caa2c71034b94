package io.flotilla.node.core;

import com.google.protobuf.ByteString;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;

/**
 * Holds the rows that a rebuild copies from another replica of a Raft group. The live rows stay
 * complete and readable until one atomic write replaces them. Never writes live rows. Confined to
 * the rebuild thread.
 */
public interface Staging {

  /** Deletes the staged rows. Events whose progress is stored are kept for the next attempt. */
  void clear();

  /**
   * Stages rows.
   *
   * @param partition the rows' partition (PartitionId.toLong); 0 = no partition
   * @param block the rows (store.RowBlock); their keys omit the partition's key prefix
   * @throws io.flotilla.node.model.FlotillaException CORRUPT_DATA if the rows are invalid
   */
  void add(Table table, long partition, ByteString block);

  /** Called after the last rows. Fails with CORRUPT_DATA if they do not fit together. */
  default void verify() {}

  /**
   * Adds writes to the batch that replace the live rows with the staged ones. Empties the staging
   * area.
   */
  void moveIn(WriteBatch batch);
}
