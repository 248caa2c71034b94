package io.flotilla.node.broker.member;

import io.flotilla.node.broker.read.EventChunk;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.v1.TopicPartition;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A member's assigned partitions on this node, served round-robin, and the member's count of
 * unacknowledged events. Confined to the member's serial executor.
 */
final class HeldPartitions {

  /**
   * Events and the partition that they come from.
   *
   * @param ambiguous the member may still acknowledge other events with these positions, from a
   *     deleted topic or a lost history. The events must not be sent on this stream
   */
  record Taken(HeldPartition from, EventChunk chunk, boolean ambiguous) {}

  /** How many dropped partitions are remembered. The oldest are forgotten first. */
  private static final int DROPPED_MAX = 1_000;

  /** The read-ahead buffer for all of a member's partitions, and the minimum for one partition. */
  private static final int BUFFER_BYTES = 1 << 20;

  private static final int BUFFER_BYTES_MIN = 16 << 10;

  /** A read takes a whole batch, however large. Beyond this, held batches are delivered first. */
  private static final int HELD_BYTES_MAX = 8 << 20;

  /** The estimated heap of an unacknowledged event's offset. */
  private static final long UNACKED_BYTES = 40;

  private final LongConsumer charge;
  private final Map<PartitionId, HeldPartition> held = new TreeMap<>();
  private final Map<String, HeldPartition.Unacknowledged> dropped = new LinkedHashMap<>();
  private @Nullable List<HeldPartition> turns; // null after a change
  private int turn;
  private long unacked;

  /**
   * @param charge receives each change of the heap that unacknowledged events take
   */
  HeldPartitions(LongConsumer charge) {
    this.charge = charge;
  }

  Collection<HeldPartition> all() {
    return held.values();
  }

  @Nullable HeldPartition get(PartitionId id) {
    return held.get(id);
  }

  /** Whether this same instance is still held. */
  boolean has(HeldPartition one) {
    HeldPartition now = held.get(one.id());
    return now != null && now.equals(one);
  }

  @Nullable HeldPartition find(String topic, int partition) {
    for (HeldPartition one : held.values()) {
      if (one.id().partition() == partition && one.topic().name().equals(topic)) {
        return one;
      }
    }
    return null;
  }

  void add(HeldPartition one) {
    held.put(one.id(), one);
    turns = null;
  }

  void drop(HeldPartition one) {
    HeldPartition.Unacknowledged open = one.unacknowledged();
    if (open != null) {
      dropped.merge(key(one), open, HeldPartition.Unacknowledged::and);
      if (dropped.size() > DROPPED_MAX) {
        dropped.remove(dropped.keySet().iterator().next());
      }
    }
    addUnacked(-one.close());
    held.remove(one.id(), one);
    turns = null;
  }

  private List<HeldPartition> turns() {
    if (turns == null) {
      turns = List.copyOf(held.values());
    }
    return turns;
  }

  private void addUnacked(long events) {
    unacked += events;
    charge.accept(events * UNACKED_BYTES);
  }

  /** Records that this many delivered events were acknowledged. */
  void acked(int events) {
    addUnacked(-events);
  }

  /** The number of events that were delivered and not yet acknowledged. */
  long unacked() {
    return unacked;
  }

  /** The next events of the next partition that has any; null if none has. */
  @Nullable Taken next(int bytesMax, long eventsMax) {
    Predicate<HeldPartition> served = served();
    for (int i = held.size(); i > 0 && !held.isEmpty(); i--) { // Polling may remove a partition.
      turn = (turn + 1) % held.size();
      HeldPartition one = turns().get(turn);
      EventChunk chunk = served.test(one) ? one.next(bytesMax, eventsMax) : null;
      if (chunk != null) {
        addUnacked(chunk.events().size());
        boolean ambiguous = isAmbiguous(one, chunk);
        if (ambiguous) {
          drop(one); // Acknowledgements for it are rejected from now on.
        }
        return new Taken(one, chunk, ambiguous);
      }
    }
    return null;
  }

  /** Selects the partitions that may be asked for events now. */
  private Predicate<HeldPartition> served() {
    boolean belowLimit =
        turns().stream().mapToLong(HeldPartition::heldBytes).sum() <= HELD_BYTES_MAX;
    return one -> belowLimit || one.heldBytes() > 0;
  }

  private boolean isAmbiguous(HeldPartition one, EventChunk chunk) {
    HeldPartition.Unacknowledged old = dropped.isEmpty() ? null : dropped.get(key(one));
    return old != null
        && chunk.events().stream().anyMatch(event -> old.conflictsWith(one.id().topicId(), event));
  }

  /** A partition as acknowledgements name it: without its topic's id. */
  private static String key(HeldPartition one) {
    return one.topic().name() + "/" + one.id().partition();
  }

  boolean mayHaveMore() {
    return turns().stream().filter(served()).anyMatch(HeldPartition::mayHaveMore);
  }

  void close() {
    held.values().forEach(HeldPartition::close);
    held.clear();
    turns = null;
  }

  /** The names of the claimed partitions, or of the unclaimed ones. */
  static List<TopicPartition> names(Collection<HeldPartition> some, boolean claimed) {
    return some.stream().filter(one -> one.claimed() == claimed).map(HeldPartition::name).toList();
  }

  /** The read-ahead size per partition, for a member with this many partitions. */
  static int readAheadBytes(int partitions) {
    return Math.max(BUFFER_BYTES_MIN, BUFFER_BYTES / Math.max(1, partitions));
  }
}
