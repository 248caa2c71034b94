package io.flotilla.node.core.log;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.HeapCharge;
import io.flotilla.node.model.LogBounds;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.CorruptStoreException;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.HistoryList;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.ProducerState;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.types.v1.StoredBatch;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition's log. Thread-safe, also concurrently with the apply thread. It does not
 * track which events are visible: callers pass the offset up to which they may read.
 */
public final class LogReader {

  private static final PartitionState EMPTY =
      PartitionState.newBuilder().setMaxTimestampUnixMs(-1).build();

  private final View view;
  private final KeyPrefix prefix;
  private final PartitionId partition;
  private final EventStore events;
  private final EvictedPart evicted;

  /** A row of table HISTORIES. It changes only with the leader, so it is parsed once. */
  private record Parsed(@Nullable ByteBuffer row, HistoryList list) {}

  private volatile Parsed parsed = new Parsed(null, HistoryList.getDefaultInstance());

  /** A reader that fails at evicted events. */
  public LogReader(View view, PartitionId partition) {
    this(view, partition, EvictedBlocks.NONE);
  }

  public LogReader(View view, PartitionId partition, EvictedBlocks blocks) {
    this(view, KeyPrefix.of(view, partition), blocks);
  }

  LogReader(View view, KeyPrefix prefix, EvictedBlocks blocks) {
    this.view = view;
    this.prefix = prefix;
    this.partition = prefix.partition();
    this.events = EventStore.of(prefix);
    this.evicted = new EvictedPart(view, prefix, blocks);
  }

  /** A reader of the same rows that gets evicted events from elsewhere. */
  public LogReader with(EvictedBlocks blocks) {
    return new LogReader(view, prefix, blocks);
  }

  /** The store, or the snapshot of it, that this reads. */
  public View view() {
    return view;
  }

  public KeyPrefix prefix() {
    return prefix;
  }

  /** The partition's state; that of an empty log if nothing was appended yet. */
  public PartitionState state() {
    byte[] row = view.get(Table.PARTITIONS, Keys.of(prefix.number()));
    return row == null ? EMPTY : prefix.parse(PartitionState.parser(), row, "the state");
  }

  /** The outcome of the stored batch with these numbers and this many events, or null. */
  public @Nullable AppendOutcome repeated(AppendBatch numbers, int events) {
    AppendBatch.Builder append = numbers.toBuilder();
    append.getBatchBuilder().setEventCount(events);
    byte[] row = view.get(Table.PRODUCERS, Keys.of(prefix.number(), append.getProducerId()));
    ProducerState known =
        row == null ? null : prefix.parse(ProducerState.parser(), row, "a producer's row");
    AppendOutcome outcome = Sequences.rejectionOrRepeat(known, append.build());
    return outcome != null && outcome.getDuplicate() ? outcome : null;
  }

  /**
   * Reads batches from an offset on, in order. The first batch contains the offset and may start
   * before it.
   *
   * @param end batches that start here or later are not read
   * @param maxBytes limit on the total stored bytes; the first batch is returned even if larger
   * @throws FlotillaException CORRUPT_DATA if a batch differs from what its producer sent;
   *     OFFSET_OUT_OF_RANGE if it was trimmed meanwhile; for evicted events, what {@link
   *     EvictedBlocks} throws
   */
  public List<StoredBatch> read(long from, long end, int maxBytes) {
    long next = from;
    while (next < end) {
      if (!EvictedPart.contains(state(), next)) {
        try {
          return readLocal(next, end, maxBytes);
        } catch (FlotillaException e) {
          if (!EvictedPart.contains(state(), next)) { // Else it was evicted during the read.
            throw e;
          }
        }
      }
      Segment segment = segments().at(next);
      if (segment == null) {
        var unused = mayLackBelow(next);
        throw FlotillaException.corrupt("no segment of " + partition + " holds offset " + next);
      }
      List<StoredBatch> batches = evicted.read(segment, next, end, maxBytes);
      if (!batches.isEmpty()) {
        return batches;
      }
      next = segment.getEndOffset(); // A restore has left a gap.
    }
    return List.of();
  }

  /**
   * Drops the aborted ones from batches that were read from an offset on. The caller must have
   * taken the stable offset before it read them, and stopped there.
   *
   * @throws FlotillaException OFFSET_OUT_OF_RANGE if the offset was trimmed meanwhile
   */
  public List<StoredBatch> withoutAborted(long from, List<StoredBatch> batches) {
    if (batches.stream().noneMatch(StoredBatch::getTransactional)) {
      return batches;
    }
    AbortedRanges aborted = new AbortedRanges(view, prefix, state());
    List<StoredBatch> kept = batches.stream().filter(one -> !aborted.contain(one)).toList();
    // Read last, because a trim or a drop may have deleted a range before it was looked up.
    LogBounds now = LogBounds.of(state());
    if (from < now.start()) {
      throw histories().outOfRange(from, now.start(), now.end());
    }
    if (from >= now.end()) {
      throw FlotillaException.notLeader(
          "partition " + partition + " is no longer on this node", null);
    }
    return kept;
  }

  private List<StoredBatch> readLocal(long from, long end, int maxBytes) {
    try {
      return events.read(view, from, end, maxBytes, this::mayLackBelow);
    } catch (CorruptStoreException e) {
      throw FlotillaException.corrupt(
          "stored batches of " + partition + " from offset " + from + " cannot be read: " + e);
    }
  }

  /**
   * Called when no batch contains the offset. Below the returned offset, a gap is legitimate: the
   * events were compacted away or are not appended yet. Throws if the offset was trimmed, because
   * the reader must be notified.
   */
  private long mayLackBelow(long offset) {
    PartitionState now = state();
    if (offset < now.getLogStartOffset()) {
      throw histories().outOfRange(offset, now.getLogStartOffset(), now.getNextOffset());
    }
    if (EvictedPart.contains(now, offset)) {
      return 0; // Never a gap.
    }
    return offset < now.getNextOffset() ? gapsBelow(now) : Long.MAX_VALUE;
  }

  static long gapsBelow(PartitionState state) {
    return Math.max(state.getCompaction().getIndexedOffset(), state.getGapsBelowOffset());
  }

  /** The start of the batch that contains the log start, or of its segment if that is evicted. */
  public long firstKept() {
    PartitionState state = state();
    return LogPrefix.firstKept(view, prefix, state, state.getLogStartOffset());
  }

  /** The events that are only in the bucket. */
  public EvictedPart evicted() {
    return evicted;
  }

  /** The segments that the backup has of this log. */
  public SegmentRows segments() {
    return new SegmentRows(view, prefix);
  }

  /**
   * Computes a digest of a range of the log, and verifies every batch in it. Fails with
   * OFFSET_OUT_OF_RANGE below the local start.
   *
   * @param from the start of the range; the batch that contains this offset is included
   * @param to batches that start here or later are excluded; at most the log's end
   * @param maxBytes approximate limit on the bytes that are read or decompressed; at least one
   *     batch is read
   */
  public LogDigest digest(long from, long to, long maxBytes, HeapCharge heap) {
    LogDigest digest =
        new LogDigester(view, prefix, gapsBelow(state()), heap).digest(from, to, maxBytes);
    PartitionState now = state();
    if (from < now.getLocalStartOffset()) {
      throw FlotillaException.outOfRange(from, now.getLocalStartOffset(), now.getNextOffset());
    }
    if (!digest.corrupt().isEmpty()) {
      var unused = mayLackBelow(from);
    }
    return digest;
  }

  /**
   * A search for the earliest event below the end whose timestamp is not before a time; null if
   * there is none. Exact even though timestamps may go backwards. Skips batches that cannot be
   * decoded. If {@link EvictedBlocks} throws, the search can be continued.
   */
  public Supplier<@Nullable TimeHit> searchFirst(
      long timestampMs, long end, BatchLimits limits, HeapCharge heap) {
    PartitionState state = state();
    long appendedMs = Math.max(0, timestampMs) - state.getTimeLeadMs(); // No match is older.
    long from = searchStart(appendedMs);
    if (EvictedPart.contains(state, from) && state.getClockAheadBelowOffset() == 0) {
      from = evicted.around(appendedMs, from, end, state).from();
    }
    TimeSearch search = new TimeSearch(this, limits, heap, from, end);
    return () -> search.firstAtOrAfter(timestampMs);
  }

  /** Likewise, a search for the offset after the batches that were appended before a time. */
  public Supplier<Long> searchEnd(long timeMs, long end) {
    return new EndSearch(this, timeMs, searchStart(timeMs), end)::find;
  }

  private long searchStart(long timeMs) {
    PartitionState state = state();
    // Events below that offset arrived before this time, even if their timestamps are later.
    long earlier = timeMs > state.getClockAheadUntilUnixMs() ? state.getClockAheadBelowOffset() : 0;
    return Math.max(state.getLogStartOffset(), earlier);
  }

  /**
   * The offset up to which the log may be trimmed. It is a mark, the stable offset if all events
   * may be deleted, or the log start if none may. Reads no batch.
   *
   * @param nowMs the current time, for time-based retention
   * @param end the most that it returns. It reads no marks beyond that
   */
  public long trimPoint(RetentionLimits limits, long nowMs, long end) {
    PartitionState state = state();
    LogBounds bounds = LogBounds.of(state);
    long most = Math.min(end, bounds.stable());
    long point = new TrimPoint(view, prefix, state, limits).find(bounds.start(), most, nowMs);
    return Math.min(point, most);
  }

  /**
   * A quiet log may take years to reach its next mark. So once its first batch is overdue by a
   * tenth of the retention time, this is the offset after the expired batches. Otherwise it is the
   * log start.
   */
  public long overdueEnd(RetentionLimits limits, long nowMs) {
    PartitionState state = state();
    long start = state.getLogStartOffset();
    long stable = LogBounds.of(state).stable();
    long expiredMs = nowMs - limits.timeMs() - 1;
    boolean overdue =
        limits.timeMs() >= 0
            && state.getLocalStartOffset() == 0
            && CompactionPlan.oldEnough(
                    view, prefix, state, start, stable, expiredMs - limits.timeMs() / 10)
                > start;
    return overdue
        ? CompactionPlan.oldEnough(view, prefix, state, start, stable, expiredMs)
        : start;
  }

  /** The first local segments that the limits for the disks let go. Reads no batch. */
  public List<Segment> evictable(RetentionLimits local, long nowMs, int countMax) {
    PartitionState state = state();
    long from = EvictedPart.localStart(state);
    if (local.keepsAll() || state.hasCompaction()) {
      return List.of();
    }
    List<Segment> first = segments().within(from, LogBounds.of(state).end(), countMax);
    long enough = first.isEmpty() ? from : first.get(first.size() - 1).getEndOffset();
    long point = new TrimPoint(view, prefix, state, local).find(from, enough, nowMs);
    // A quiet log has few marks. But a segment is younger than its events.
    long oldMs = local.timeMs() < 0 ? Long.MIN_VALUE : nowMs - local.timeMs();
    return first.stream()
        .takeWhile(one -> one.getEndOffset() <= point || one.getCreatedUnixMs() < oldMs)
        .toList();
  }

  /** Which leader appended which offsets. */
  public Histories histories() {
    long end = state().getNextOffset(); // First, so that the list covers it.
    byte[] bytes = view.get(Table.HISTORIES, prefix.from());
    ByteBuffer row = bytes == null ? null : ByteBuffer.wrap(bytes);
    Parsed known = parsed;
    if (!Objects.equals(row, known.row())) {
      known = new Parsed(row, Histories.parse(bytes, prefix));
      parsed = known;
    }
    return new Histories(partition, known.list(), end);
  }

  /**
   * The highest position of a reader that has only read events from before some time, if the log
   * may have lost others of that time. It has not if the same history goes on.
   *
   * @param endThen the result of {@link #searchEnd} for that time
   */
  public OptionalLong lostFrom(long endThen, long end) {
    PartitionState state = state();
    if (endThen < state.getClockAheadBelowOffset()) {
      return OptionalLong.empty(); // Append times are not in order there.
    }
    long next = endThen;
    if (endThen < Math.min(end, gapsBelow(state))) { // The reader may have had the removed events.
      List<StoredBatch> later = read(endThen, end, 1);
      next = later.isEmpty() ? end : Math.max(endThen, later.get(0).getBaseOffset());
    }
    long first = next;
    boolean breaks =
        next >= end
            || endThen <= state.getLogStartOffset()
            || histories().list().getFirstOffsetsList().stream()
                .anyMatch(begin -> begin >= endThen && begin <= first);
    return breaks ? OptionalLong.of(next) : OptionalLong.empty();
  }

  /** Whether the log is to be compacted, and how far. Events from {@code keptFrom} on must stay. */
  public CompactionPlan compactionPlan(CompactionRules rules, long nowMs, long keptFrom) {
    return CompactionPlan.of(view, prefix, state(), rules, nowMs, keptFrom);
  }

  /** Up to which date tombstones may expire now, if those from {@code keptFrom} on must stay. */
  public long expiryEnd(long nowMs, long keptFrom) {
    return CompactionPlan.expiryEnd(view, prefix, nowMs, keptFrom);
  }

  /** Deletes a partition's rows under all key prefixes. Its group must not write to it any more. */
  public static void dropPartition(PartitionId partition, WriteBatch batch) {
    KeyPrefix first = KeyPrefix.first(partition);
    RowKind.TABLES.forEach(one -> batch.deleteRange(one, first.from(), KeyPrefix.end(partition)));
    EventStore.of(first).drop(batch);
    batch.delete(Table.PLACES, Keys.of(partition.toLong()));
  }

  /** Reclaims the disk space of a topic whose partitions were all dropped. */
  public static void reclaimTopic(int topicId, Store store) {
    EventStore.of(KeyPrefix.first(new PartitionId(topicId, 0))).reclaimTopic(store);
  }
}
