package io.flotilla.node.broker.kafka.read;

import com.google.common.cache.Cache;
import io.flotilla.node.broker.group.ResumeCalls;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.NodeClock;
import io.flotilla.node.model.PartitionId;
import java.time.Duration;

/**
 * The consumers whose position this node has refused, since their topic was created again. Their
 * "latest" is the end as of their last read. They may have no group, and ask on another connection.
 * Several may have one id, and an answer may be lost. So a reset ends like a resume point, a minute
 * after one of them has fetched again. Thread-safe.
 */
final class Resets {
  /** About 14 MB. */
  static final int WAITING_MAX = 100_000;

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  /** The last refusal's time is in it, so that an earlier one's end does not remove it. */
  private record Reset(long readMs, long refusedNanos) {}

  private final Cache<ReaderPartition, Reset> waiting;
  private final NodeClock clock;

  Resets(NodeClock clock) {
    this.clock = clock;
    waiting = ReaderPartition.waiting(clock).build();
  }

  /** Throws THROTTLED if too many wait. A consumer whose reset was forgotten would skip events. */
  void add(long reader, PartitionId partition, long readMs) {
    var key = new ReaderPartition(reader, partition);
    waiting.cleanUp(); // Otherwise the size counts expired entries.
    if (waiting.size() >= WAITING_MAX && waiting.getIfPresent(key) == null) {
      throw FlotillaException.throttled("too many consumers are being reset", RETRY_AFTER);
    }
    waiting
        .asMap()
        .compute(
            key,
            (_, old) ->
                new Reset(old == null ? readMs : Math.min(old.readMs, readMs), clock.nanos()));
  }

  /** The time of the last read; 0 if the reader was not reset. */
  long readMs(long reader, PartitionId partition) {
    Reset reset = waiting.getIfPresent(new ReaderPartition(reader, partition));
    return reset == null ? 0 : reset.readMs;
  }

  void endSoon(long reader, PartitionId partition) {
    var key = new ReaderPartition(reader, partition);
    Reset reset = waiting.getIfPresent(key);
    if (reset != null) {
      ResumeCalls.soon(clock, () -> waiting.asMap().remove(key, reset));
    }
  }
}
