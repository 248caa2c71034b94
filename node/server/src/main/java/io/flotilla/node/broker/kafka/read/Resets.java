package io.flotilla.node.broker.kafka.read;

import com.google.common.cache.CacheBuilder;
import io.flotilla.node.model.PartitionId;
import java.time.Duration;
import java.util.Map;

/**
 * The consumers whose position this node has refused, since their topic was created again. Their
 * next "latest" is the end as of their last read. They may have no group, and ask on another
 * connection. Thread-safe.
 */
final class Resets {
  private record Key(long reader, PartitionId partition) {}

  /** Each replaces an entry of {@link LastReads}, whose heap was charged. */
  private final Map<Key, Long> readMs =
      CacheBuilder.newBuilder().expireAfterWrite(Duration.ofMinutes(1)).<Key, Long>build().asMap();

  void add(long reader, PartitionId partition, long unixMs) {
    readMs.merge(new Key(reader, partition), unixMs, Math::min);
  }

  /** The time of the last read; 0 if the reader was not reset. */
  long readMs(long reader, PartitionId partition) {
    return readMs.getOrDefault(new Key(reader, partition), 0L);
  }

  void remove(long reader, PartitionId partition) {
    readMs.remove(new Key(reader, partition));
  }
}
