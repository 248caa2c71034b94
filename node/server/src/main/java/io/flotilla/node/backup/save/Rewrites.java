package io.flotilla.node.backup.save;

import static java.util.Objects.requireNonNull;

import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.backup.format.SegmentFile;
import io.flotilla.node.core.log.EvictedPart;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Replaces segments that are lost, or that hold events which the log no longer has. Confined to one
 * thread at a time.
 *
 * <p>A segment is stale if compaction has removed events of its partition since it was read. It may
 * hold a tombstone that its replacement lacks. So stale segments are replaced from the first one
 * on, while compaction waits. And a point must have named each one before, so that a standby sees
 * its tombstones.
 */
final class Rewrites {

  private static final int MERGED_MAX = 1_000;
  private static final long CHECK_MS_MAX = 60_000;

  private final SaveContext context;
  private final long raftGroup;
  private final LeaderLog log;
  private final LostSegments lost;

  /** Segments that should go. */
  private final Set<LostSegments.Lost> unwanted =
      Collections.synchronizedSet(new LinkedHashSet<>());

  /** When all segments of a partition were last looked at, by the monotonic clock. */
  private final Map<PartitionId, Long> scannedNanos = new HashMap<>();

  private long checkedNanos;
  private long retryNanos;
  private long sortedNanos;
  private boolean failing;

  Rewrites(SaveContext context, long raftGroup, LeaderLog log, LostSegments lost) {
    this.raftGroup = raftGroup;
    this.context = context;
    this.log = log;
    this.lost = lost;
    this.checkedNanos = context.time().nanos();
    this.retryNanos = checkedNanos;
    this.sortedNanos = checkedNanos;
  }

  /** Any thread may call it. */
  boolean hasWork() {
    return !unwanted.isEmpty();
  }

  /** Makes one replacement at most. Returns whether there is more to do. */
  boolean step(Map<PartitionId, PartitionBackup> partitions, SegmentWriter segments) {
    if (unwanted.isEmpty()) {
      unwanted.addAll(lost.all());
      check(partitions);
    }
    // Repairs go first, also those that had to wait.
    if (lost.grown.getAndSet(false) || elapsedMs(sortedNanos) >= CHECK_MS_MAX) {
      sortedNanos = context.time().nanos();
      List<LostSegments.Lost> routine = List.copyOf(unwanted);
      unwanted.clear();
      unwanted.addAll(lost.all());
      unwanted.addAll(routine);
    }
    long beganNanos = context.time().nanos();
    if (unwanted.isEmpty() || beganNanos - retryNanos < 0) {
      return false;
    }
    LostSegments.Lost next = unwanted.iterator().next();
    try {
      return replace(next, partitions.get(next.partition()), segments);
    } catch (FlotillaException why) { // It goes last, so that it holds up no other.
      failing = true;
      lost.moveLast(next.segment());
      unwanted.remove(next);
      unwanted.add(next);
      // Uploads that time out must leave most of the line to the rounds.
      retryNanos = beganNanos + 5 * (context.time().nanos() - beganNanos);
      throw why;
    }
  }

  private boolean replace(
      LostSegments.Lost next, @Nullable PartitionBackup partition, SegmentWriter segments) {
    if (partition != null && !partition.begun) {
      return false;
    }
    boolean gone = partition == null || !partition.read((reader, state) -> next.isListed(reader));
    if (gone) {
      lost.remove(next.segment());
    } else if (requireNonNull(partition)
        .read((reader, state) -> EvictedPart.contains(state, next.segment().getEndOffset() - 1))) {
      unwanted.remove(next);
      shortenEvicted(next.segment(), partition, segments);
      return !unwanted.isEmpty();
    } else if (replaceTowards(next.segment(), requireNonNull(partition), segments)) {
      return true;
    }
    log.holdCompaction(next.partition(), false);
    unwanted.remove(next);
    return !unwanted.isEmpty();
  }

  private long elapsedMs(long sinceNanos) {
    return TimeUnit.NANOSECONDS.toMillis(context.time().nanos() - sinceNanos);
  }

  private void check(Map<PartitionId, PartitionBackup> partitions) {
    long keepMs = log.image().backup().getKeepMs();
    long periodMs = SaveLimits.periodMs(keepMs);
    if (elapsedMs(checkedNanos) < Math.min(CHECK_MS_MAX, periodMs / 4)) {
      return;
    }
    checkedNanos = context.time().nanos();
    scannedNanos.keySet().retainAll(partitions.keySet());
    for (PartitionBackup one : partitions.values()) {
      // Otherwise values could leave the backup before it has those that replace them.
      if (one.publishedEnd > 0 && one.lag() == null) {
        Long scanned = scannedNanos.get(one.id);
        boolean scan = scanned == null || elapsedMs(scanned) >= periodMs / 4;
        scannedNanos.put(one.id, scanned == null || scan ? checkedNanos : scanned);
        Segment last = one.read((reader, state) -> lastUnwanted(reader, state, one, scan, keepMs));
        if (last != null) {
          unwanted.add(new LostSegments.Lost(one.id, last));
        }
      }
    }
  }

  /**
   * Stale segments go when half of all bytes is garbage, or when one is as old as the window. The
   * first segment goes when it has trimmed batches, and is not new.
   */
  private @Nullable Segment lastUnwanted(
      LogReader reader,
      PartitionState state,
      PartitionBackup partition,
      boolean scan,
      long keepMs) {

    boolean wasteful = state.getBackup().getSegmentBytes() > 2 * state.getStoredBytes();
    List<Segment> stale = new ArrayList<>(); // The oldest and the last one.
    if (state.hasCompaction() && (wasteful || scan)) {
      reader
          .segments()
          .visit(
              0,
              one -> {
                boolean published = one.getEndOffset() <= partition.publishedEnd;
                if (published && isStale(one, state)) {
                  boolean older = stale.isEmpty() || ageMs(one) > ageMs(stale.get(0));
                  Segment oldest = older ? one : stale.get(0);
                  stale.clear();
                  stale.addAll(List.of(oldest, one));
                }
                return published;
              });
    }
    if (!stale.isEmpty() && (wasteful || ageMs(stale.get(0)) > keepMs)) {
      return stale.get(1);
    }
    Segment first = scan ? reader.segments().at(state.getLogStartOffset()) : null;
    return first != null
            && ageMs(first) > SaveLimits.periodMs(keepMs) / 2
            && first.getFirstOffset()
                < (state.getLocalStartOffset() > 0 ? state.getLogStartOffset() : reader.firstKept())
        ? first
        : null;
  }

  /** A time in the future is of a wrong clock. It must not keep deleted events in the bucket. */
  private long ageMs(Segment segment) {
    long ageMs = context.time().unixMs() - segment.getCreatedUnixMs();
    return ageMs < 0 ? Long.MAX_VALUE : ageMs;
  }

  /** Rewrites an evicted segment from the bucket, if that removes trimmed batches. */
  private void shortenEvicted(Segment old, PartitionBackup partition, SegmentWriter segments) {
    PartitionState state = partition.read((reader, now) -> now);
    long start = state.getLogStartOffset();
    if (lost.contains(old) || old.getFirstOffset() >= start || old.getEndOffset() <= start) {
      return;
    }
    List<StoredBatch> batches;
    try {
      Future<List<StoredBatch>> read =
          context
              .uploads()
              .startReading(
                  context.folder(),
                  () -> SegmentFile.read(context.folder(), raftGroup, partition.id, old));
      batches = context.uploads().awaitRead(read, context.folder());
    } catch (FlotillaException why) {
      if (BackupFolder.isDamage(why)) {
        lost.add(partition.id, old);
      }
      throw why;
    }
    SegmentFile file = SegmentFile.rest(old, batches, start, context.limits().blockBytes());
    if (file.content().size() < old.getBytes()) {
      partition.replacing(old.getEndOffset());
      segments.replaceEvicted(partition.id, file, state);
    }
  }

  private static boolean isStale(Segment segment, PartitionState state) {
    return segment.getRemovedEvents() != state.getCompaction().getRemovedEvents();
  }

  /**
   * Replaces the target, or the first segments that must go before it. False if none may go yet.
   */
  private boolean replaceTowards(
      Segment target, PartitionBackup partition, SegmentWriter segments) {
    Replacement read =
        partition.read(
            (reader, state) -> replacement(reader, state, target, partition.publishedEnd));
    SegmentFile file = read.first();
    long end = read.end();
    if (end <= file.describe().getFirstOffset()) {
      return false;
    }
    if (!failing) { // Otherwise an outage of the bucket would stop compaction, and fill the disks.
      log.holdCompaction(partition.id, file.end() < target.getEndOffset());
    }
    List<Segment> uploaded = new ArrayList<>();
    while (true) {
      Segment last = segments.upload(partition.id, file, read.state());
      failing = false;
      uploaded.add(last);
      if (last.getEndOffset() >= end) {
        break;
      }
      log.holdCompaction(partition.id, true);
      file = partition.read((reader, state) -> following(last, end, reader, state));
      if (file == null) {
        return true;
      }
    }
    partition.replacing(end);
    segments.replace(partition.id, uploaded);
    return true;
  }

  /** Null if the log has changed since the last segment was read. The next step starts again. */
  private @Nullable SegmentFile following(
      Segment last, long end, LogReader reader, PartitionState state) {
    if (isStale(last, state) || EvictedPart.localStart(state) > last.getEndOffset()) {
      return null;
    }
    SegmentFile file = new SegmentFile(last.getEndOffset(), context.limits().blockBytes());
    file.addFrom(reader, end, context.limits().segmentBytes());
    return file;
  }

  /**
   * Compaction can make batches many times larger: they list their offsets, and may compress worse.
   * So a replacement may need several segments.
   *
   * @param end the end of the last segment that is replaced
   */
  private record Replacement(SegmentFile first, long end, PartitionState state) {}

  private Replacement replacement(
      LogReader reader, PartitionState state, Segment target, long publishedEnd) {
    long start = state.getLogStartOffset();
    boolean stale = isStale(target, state);
    List<Segment> old = new ArrayList<>();
    reader
        .segments()
        .visit(
            stale ? start : Math.max(start, target.getFirstOffset()),
            one -> {
              boolean within = one.getEndOffset() <= target.getEndOffset();
              if (within && (!stale || !old.isEmpty() || isStale(one, state))) {
                old.add(one);
              }
              return within && old.size() < MERGED_MAX;
            });
    long from = old.isEmpty() ? start : Math.max(start, old.get(0).getFirstOffset());
    SegmentFile file = new SegmentFile(from, context.limits().blockBytes());
    long end = from;
    for (Segment one : old) {
      if (file.bytes() >= context.uploads().segmentBytes() / 2
          || (stale && one.getEndOffset() > publishedEnd)) {
        break;
      }
      end = one.getEndOffset();
      file.addFrom(reader, end, context.limits().segmentBytes());
    }
    return new Replacement(file, end, state);
  }
}
