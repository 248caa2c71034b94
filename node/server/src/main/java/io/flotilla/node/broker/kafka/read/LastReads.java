package io.flotilla.node.broker.kafka.read;

import io.flotilla.node.broker.kafka.read.RecordReadApi.Wanted;
import io.flotilla.node.budget.Holding;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/**
 * Where one connection has last read the partitions that it fetches by name. Nothing else shows
 * that an offset is one of a deleted topic, unless the client checks epochs. Thread-safe.
 */
final class LastReads {
  /** With the longest name of a topic. */
  private static final long PARTITION_BYTES = 400;

  private static final int PARTITIONS_MAX = 10_000;

  private record Key(String topic, int partition) {}

  private record Read(int topicId, long from, long to, long unixMs) {}

  private final Map<Key, Read> reads =
      new TreeMap<>(Comparator.comparingInt(Key::partition).thenComparing(Key::topic));
  private final Holding heap;

  LastReads(Holding heap) {
    this.heap = heap;
  }

  synchronized void add(Wanted wanted, int topicId, long next, long unixMs) {
    Key key = new Key(wanted.topic(), wanted.partition());
    if (wanted.topicId() == 0 && (reads.containsKey(key) || makeRoom())) {
      reads.put(key, new Read(topicId, wanted.offset(), next, unixMs));
    }
  }

  private boolean makeRoom() {
    return reads.size() < PARTITIONS_MAX && heap.tryResize(PARTITION_BYTES * (reads.size() + 1));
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

  synchronized void forget(Wanted wanted) {
    reads.remove(new Key(wanted.topic(), wanted.partition()));
  }
}
