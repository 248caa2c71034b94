package io.flotilla.node.broker.kafka.read;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import io.flotilla.node.broker.group.ResumeCalls;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import java.util.Map;

/**
 * The consumers whose position this node has refused, since their topic was created again. Their
 * next "latest" is the end as of their last read. They may have no group, and ask on another
 * connection. Thread-safe.
 */
final class Resets {
  private record Key(long reader, PartitionId partition) {}

  /** About 12 MB. An entry goes as soon as its consumer has asked. */
  private static final int WAITING_MAX = 100_000;

  private final Map<Key, Long> readMs;

  Resets(Time time) {
    Ticker ticker =
        new Ticker() {
          @Override
          public long read() {
            return time.nanos();
          }
        };
    readMs =
        CacheBuilder.newBuilder()
            .ticker(ticker)
            .expireAfterWrite(ResumeCalls.WAIT_MAX)
            .maximumSize(WAITING_MAX)
            .<Key, Long>build()
            .asMap();
  }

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
