package io.flotilla.node.broker.kafka.read;

import io.flotilla.node.budget.Holding;
import io.flotilla.node.model.PartitionId;
import java.util.HashMap;
import java.util.Map;

/**
 * The resume points and resets that one connection is done with: it has asked for an offset, and
 * has fetched since. A fetch alone proves nothing, since librdkafka may go on fetching a partition
 * that it has lost. Thread-safe.
 */
final class Resumed {
  private static final long PARTITION_BYTES = 96;
  private static final int PARTITIONS_MAX = 10_000;

  private record Told(long version, boolean fetched) {}

  private final Map<PartitionId, Told> told = new HashMap<>();
  private final Holding heap;

  Resumed(Holding heap) {
    this.heap = heap;
  }

  /** Notes that the connection gets an offset. Returns whether these points still apply to it. */
  synchronized boolean needs(PartitionId id, long version) {
    Told last = told.get(id);
    if (last != null && last.version >= version) {
      return !last.fetched;
    }
    note(id, version);
    return true;
  }

  /** Like {@link #needs}, for a reset. Any earlier position is one in the new topic. */
  boolean needsReset(PartitionId id) {
    return needs(id, 0);
  }

  /** Notes that the connection has lost its position; see {@link Resets}. */
  synchronized void reset(PartitionId id) {
    note(id, 0);
  }

  private void note(PartitionId id, long version) {
    if (told.containsKey(id)
        || (told.size() < PARTITIONS_MAX && heap.tryResize(PARTITION_BYTES * (told.size() + 1)))) {
      told.put(id, new Told(version, false));
    }
  }

  /** Notes a fetch. Returns whether it shows that the connection has found a position. */
  synchronized boolean fetches(PartitionId id) {
    Told last = told.get(id);
    return last != null && !last.fetched && told.replace(id, last, new Told(last.version, true));
  }
}
