package io.flotilla.node.broker.kafka.read;

import com.google.common.cache.Cache;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import java.time.Duration;

/**
 * The consumers whose position this node has refused, since their topic was created again. Their
 * next "latest" is the end as of their last read. They may have no group, and ask on another
 * connection. Thread-safe.
 */
final class Resets {
  /** About 12 MB. An entry goes as soon as its consumer has asked. */
  static final int WAITING_MAX = 100_000;

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private final Cache<ReaderPartition, Long> readMs;

  Resets(Time time) {
    readMs = ReaderPartition.waiting(time).build();
  }

  /** Throws THROTTLED if too many wait. A consumer whose reset was forgotten would skip events. */
  void add(long reader, PartitionId partition, long unixMs) {
    var key = new ReaderPartition(reader, partition);
    readMs.cleanUp(); // Otherwise the size counts expired entries.
    if (readMs.size() >= WAITING_MAX && readMs.getIfPresent(key) == null) {
      throw FlotillaException.throttled("too many consumers are being reset", RETRY_AFTER);
    }
    readMs.asMap().merge(key, unixMs, Math::min);
  }

  /** The time of the last read; 0 if the reader was not reset. */
  long readMs(long reader, PartitionId partition) {
    return readMs.asMap().getOrDefault(new ReaderPartition(reader, partition), 0L);
  }

  void remove(long reader, PartitionId partition) {
    readMs.invalidate(new ReaderPartition(reader, partition));
  }
}
