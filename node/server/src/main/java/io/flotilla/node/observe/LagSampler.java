package io.flotilla.node.observe;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Lag;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import io.flotilla.node.partition.OffsetProposer.Waiting;
import io.flotilla.node.partition.Partition;
import io.flotilla.proto.state.v1.OffsetState;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Samples the lag of consumer groups in the partitions that this node leads. The lag is computed on
 * demand, at most once a second and with at most 5 % of a processor. To get the age of the oldest
 * unprocessed event, it reads one batch for each committed offset that changed, up to a thousand
 * per sample. The other ages come from a cache. Used by one thread at a time.
 */
final class LagSampler {

  private static final Logger LOG = LoggerFactory.getLogger(LagSampler.class);
  private static final long REST_NANOS_MIN = Duration.ofSeconds(1).toNanos();
  private static final int REST_TIMES = 20;
  private static final int READS_MAX = 1_000;

  private record Key(PartitionId partition, String group) {}

  private record Oldest(long offset, Waiting waiting) {}

  private final Supplier<Collection<Partition>> partitions;
  private final Supplier<Map<String, Lag>> unclaimed;
  private final Time time;
  private Map<Key, Oldest> oldest = new HashMap<>();
  private Map<String, Lag> lags = Map.of();
  private long nextSample;
  private int reads;

  /**
   * @param unclaimed the lag that no partition's leader knows of; it is added
   */
  LagSampler(
      Supplier<Collection<Partition>> partitions, Supplier<Map<String, Lag>> unclaimed, Time time) {
    this.unclaimed = unclaimed;
    this.partitions = partitions;
    this.time = time;
    this.nextSample = time.nanos();
  }

  /** The lag of each consumer group. */
  Map<String, Lag> lags() {
    long begin = time.nanos();
    if (begin - nextSample >= 0) {
      sample();
      long end = time.nanos();
      nextSample = end + Math.max(REST_NANOS_MIN, REST_TIMES * (end - begin));
    }
    return lags;
  }

  private void sample() {
    Map<String, Lag> sums = new HashMap<>(unclaimed.get());
    Map<Key, Oldest> known = new HashMap<>();
    reads = 0;
    for (Partition partition : partitions.get()) {
      // No group can read a topic that a restore fills, so its lag would only cause an alert.
      if (partition.leads() && !partition.closed() && partition.gate().ofWrite() == null) {
        for (Map.Entry<String, OffsetState> committed :
            partition.committedOffsets().all().entrySet()) {
          String group = committed.getKey();
          Lag lag =
              partition.committedOffsets().isUnread(group) || committed.getValue().getNoOffset()
                  ? Lag.NONE
                  : lag(partition, group, committed.getValue().getOffset(), known);
          sums.merge(group, lag, Lag::plus);
        }
      }
    }
    oldest = known;
    lags = sums;
  }

  private Lag lag(Partition partition, String group, long committed, Map<Key, Oldest> known) {
    // Trimmed events can no longer be processed.
    long next = Math.max(committed, partition.logStartOffset());
    long events = Math.max(0, partition.highWatermark() - next);
    if (events == 0) {
      return Lag.NONE;
    }
    Key place = new Key(partition.id(), group);
    Oldest before = oldest.get(place);
    boolean moved = before == null || before.offset() != next || before.waiting().appendMs() == 0;
    Oldest now = moved && reads < READS_MAX ? read(partition, next) : before;
    if (now == null) {
      return new Lag(events, 0);
    }
    known.put(place, now);
    // Compaction may have removed some or all events after the committed offset.
    long left = Math.max(0, partition.highWatermark() - Math.max(next, now.waiting().offset()));
    return left == 0 ? Lag.NONE : new Lag(left, now.waiting().appendMs());
  }

  private Oldest read(Partition partition, long offset) {
    reads++;
    try {
      return new Oldest(offset, partition.committedOffsets().waitingFrom(offset));
    } catch (FlotillaException e) {
      LOG.debug("age of offset {} of partition {} unknown", offset, partition.id(), e);
      return new Oldest(offset, new Waiting(offset, 0));
    }
  }
}
