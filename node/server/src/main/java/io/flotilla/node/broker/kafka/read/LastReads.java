package io.flotilla.node.broker.kafka.read;

import io.flotilla.node.broker.kafka.read.RecordReadApi.Wanted;
import io.flotilla.node.budget.Holding;
import io.flotilla.node.model.PartitionId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * What one connection has last read. Where it has read by name shows that an offset is one of a
 * deleted topic; nothing else does, unless the client checks epochs. When it has read shows that it
 * has a position, and needs no resume point. Thread-safe.
 */
final class LastReads {
  /** With the longest name of a topic. */
  private static final long PARTITION_BYTES = 400;

  private static final long TIME_BYTES = 96;
  private static final int PARTITIONS_MAX = 10_000;

  private record Key(String topic, int partition) {}

  private record Read(int topicId, long from, long to, long unixMs) {}

  private final Map<Key, Read> reads =
      new TreeMap<>(Comparator.comparingInt(Key::partition).thenComparing(Key::topic));
  private final Map<PartitionId, Long> fetchedMs = new HashMap<>();
  private final Holding heap;

  LastReads(Holding heap) {
    this.heap = heap;
  }

  synchronized void add(Wanted wanted, int topicId, long next, long unixMs) {
    Key key = new Key(wanted.topic(), wanted.partition());
    if (wanted.topicId() == 0 && (reads.containsKey(key) || makeRoom(reads))) {
      reads.put(key, new Read(topicId, wanted.offset(), next, unixMs));
    }
  }

  private boolean makeRoom(Map<?, ?> in) {
    return in.size() < PARTITIONS_MAX
        && heap.tryResize(PARTITION_BYTES * (reads.size() + 1) + TIME_BYTES * fetchedMs.size());
  }

  /** Notes that a fetch began, so the consumer had a position then. */
  synchronized void fetches(PartitionId id, long unixMs) {
    if (fetchedMs.replace(id, unixMs) == null && makeRoom(fetchedMs)) {
      fetchedMs.put(id, unixMs);
    }
  }

  /** Whether a fetch began after a time. */
  synchronized boolean hasFetched(PartitionId id, long afterMs) {
    return fetchedMs.getOrDefault(id, 0L) > afterMs;
  }

  /** When it read an earlier topic with this name, if it goes on from there; otherwise 0. */
  synchronized long ofEarlierTopicMs(Wanted wanted, int topicId) {
    Read last = reads.get(new Key(wanted.topic(), wanted.partition()));
    return last != null
            && last.topicId != topicId
            && wanted.offset() >= last.from
            && wanted.offset() <= last.to
        ? last.unixMs
        : 0;
  }

  /** The consumer loses its position. */
  synchronized void forget(Wanted wanted, PartitionId id) {
    reads.remove(new Key(wanted.topic(), wanted.partition()));
    fetchedMs.remove(id);
  }
}
