package io.flotilla.node.broker.kafka.read;

import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import java.util.Map;

/**
 * The consumers whose position this node has refused, since their topic was created again. Their
 * next "latest" is the end as of their last read. They may have no group, and ask on another
 * connection. Thread-safe.
 */
final class Resets {
  /** About 12 MB. An entry goes as soon as its consumer has asked. */
  private static final int WAITING_MAX = 100_000;

  private final Map<ReaderPartition, Long> readMs;

  Resets(Time time) {
    readMs = ReaderPartition.waiting(time, WAITING_MAX);
  }

  void add(long reader, PartitionId partition, long unixMs) {
    readMs.merge(new ReaderPartition(reader, partition), unixMs, Math::min);
  }

  /** The time of the last read; 0 if the reader was not reset. */
  long readMs(long reader, PartitionId partition) {
    return readMs.getOrDefault(new ReaderPartition(reader, partition), 0L);
  }

  void remove(long reader, PartitionId partition) {
    readMs.remove(new ReaderPartition(reader, partition));
  }
}
