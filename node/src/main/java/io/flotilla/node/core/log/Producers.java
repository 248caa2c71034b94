package io.flotilla.node.core.log;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.ProducerBatch;
import io.flotilla.proto.state.v1.ProducerState;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The producer state of a partition: a cache of table PRODUCERS, with its eviction order. Confined
 * to the apply thread. Expiry uses the log's own time, which does not jump with a leader's clock.
 * Otherwise a producer could expire early, and a batch that it retries would be stored twice.
 *
 * <p>Producers are ordered by the offset of their last append, which is unique. So a reopened
 * partition evicts the same producers as one that stayed open.
 */
final class Producers {

  /** A producer expires after this time without an append. */
  static final long IDLE_MS_MAX = 24L * 60 * 60 * 1000;

  /** The most that the log's time advances between two appends. */
  static final long STEP_MS_MAX = 6L * 60 * 60 * 1000;

  /**
   * Maximum producers per partition. Beyond it, the user with the most producers loses the one that
   * was idle longest.
   */
  static final int COUNT_MAX = 10_000;

  /** Eviction is spread over appends, so that no single append is slow. */
  static final int EXPIRED_PER_APPEND_MAX = 16;

  private final LogPlace place;
  // Only looked up by key, never iterated: its order would differ between two processes.
  private final Map<Long, ProducerState> states = new HashMap<>();
  // Offset of the last append → producer id; the longest idle first.
  private final TreeMap<Long, Long> byLastAppend = new TreeMap<>();
  // Owner → the offsets of the last appends of its producers.
  private final TreeMap<Long, TreeSet<Long>> byOwner = new TreeMap<>();

  private Producers(LogPlace place) {
    this.place = place;
  }

  static Producers open(View view, LogPlace place) {
    Producers producers = new Producers(place);
    long id = place.number();
    try (View.Cursor rows = view.scan(Table.PRODUCERS, Keys.of(id), Keys.of(id + 1))) {
      while (rows.next()) {
        producers.remember(Keys.number(rows.key(), 1), ProducerState.parseFrom(rows.value()));
      }
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(
          "a producer's row of " + place.partition() + " cannot be read", e);
    }
    return producers;
  }

  /** Returns the log's own time for an append with the given wall-clock time. */
  static long logTimeMs(PartitionState before, long stampedMs) {
    long step = stampedMs - before.getLogTimeCountedUnixMs();
    return before.getLogTimeMs() + Math.min(Math.max(step, 0), STEP_MS_MAX);
  }

  /** A producer's state at the given log time; null if it is unknown or has expired. */
  @Nullable ProducerState find(long producerId, long logTimeMs) {
    ProducerState state = states.get(producerId);
    return state == null || isExpired(state, logTimeMs) ? null : state;
  }

  private static boolean isExpired(ProducerState state, long logTimeMs) {
    return logTimeMs - state.getLastAppendLogTimeMs() >= IDLE_MS_MAX;
  }

  /** Stores a producer's state after an append, replacing the previous state. */
  void put(long producerId, ProducerState state, WriteBatch batch) {
    ProducerState before = states.get(producerId);
    if (before != null) {
      unlist(before);
    }
    remember(producerId, state);
    batch.put(Table.PRODUCERS, Keys.of(place.number(), producerId), state.toByteArray());
  }

  /** Evicts some expired producers, and any beyond the maximum count. */
  void forgetIdle(long logTimeMs, WriteBatch batch) {
    for (int i = 0; i < EXPIRED_PER_APPEND_MAX && !byLastAppend.isEmpty(); i++) {
      long longestIdle = byLastAppend.firstEntry().getValue();
      ProducerState state = states.get(longestIdle);
      boolean expired = state != null && isExpired(state, logTimeMs);
      if (!expired && states.size() <= COUNT_MAX) {
        return;
      }
      long evicted = expired ? longestIdle : longestIdleOfLargestOwner();
      unlist(Objects.requireNonNull(states.remove(evicted)));
      batch.delete(Table.PRODUCERS, Keys.of(place.number(), evicted));
    }
  }

  private long longestIdleOfLargestOwner() {
    TreeSet<Long> largest =
        Collections.max(
            byOwner.values(),
            Comparator.<TreeSet<Long>>comparingInt(TreeSet::size)
                .thenComparingLong(offsets -> -offsets.first()));
    return Objects.requireNonNull(byLastAppend.get(largest.first()));
  }

  private void unlist(ProducerState state) {
    byLastAppend.remove(lastOffset(state));
    TreeSet<Long> own = Objects.requireNonNull(byOwner.get(state.getOwner()));
    own.remove(lastOffset(state));
    if (own.isEmpty()) {
      byOwner.remove(state.getOwner());
    }
  }

  private void remember(long producerId, ProducerState state) {
    states.put(producerId, state);
    byLastAppend.put(lastOffset(state), producerId);
    byOwner.computeIfAbsent(state.getOwner(), owner -> new TreeSet<>()).add(lastOffset(state));
  }

  private static long lastOffset(ProducerState state) {
    ProducerBatch last = state.getBatches(state.getBatchesCount() - 1);
    return last.getFirstOffset();
  }
}
