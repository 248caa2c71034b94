package io.flotilla.node.queue;

import io.flotilla.node.core.work.WorkRows;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a dispatcher reads of its partition's replica, the memory that it may take, and its metrics.
 */
public interface WorkLog {
  /** Consecutive batches. No other events lie between the requested offset and the end. */
  record Batches(List<StoredBatch> list, long end) {}

  /** How an attempt has ended. */
  enum Result {
    ACK,
    NACK,
    RELEASE,
    EXPIRED
  }

  PartitionState state();

  /** The stable offset: the first one that cannot be read yet. */
  long end();

  /** The forced recoveries of the partition's Raft group. */
  int recoveries();

  /** The group's committed offset; null if it has none. */
  @Nullable OffsetState row();

  WorkRows rows();

  /**
   * Reads some batches from an offset below the end.
   *
   * @return null if they must first be loaded; {@link WorkDispatcher#loaded} is called then
   * @throws FlotillaException if they cannot be read now
   */
  @Nullable Batches read(long offset);

  /** Asks for this much heap for keys and offsets, in total. A lower amount gives some back. */
  boolean hasCapacityForKeys(long bytes);

  /**
   * Likewise, for heap that the dispatcher cannot do without, such as that of stored leases.
   *
   * @throws FlotillaException if there is none; the dispatcher must be discarded
   */
  void requireCapacityForKeys(long bytes);

  /** Like {@link #hasCapacityForKeys}, for decoded batches. */
  boolean hasCapacityForEvents(long bytes);

  /** Counts an attempt whose end is stored, with the time since its delivery. */
  void ended(Result result, long ms);
}
