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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Uploads segments again if they are lost, or hold events that the log no longer has. Confined to
 * one thread at a time.
 *
 * <p>After compaction, a replacement may lack a tombstone. If an earlier segment still had the
 * deleted value, a restore would bring it back. So segments are replaced oldest first, while
 * compaction pauses. Each must also have been in a restore point, so that a standby sees its
 * tombstones.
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

  Rewrites(SaveContext context, long raftGroup, LeaderLog log, LostSegments lost) {
    this.raftGroup = raftGroup;
    this.context = context;
    this.log = log;
    this.lost = lost;
    this.checkedNanos = context.time().nanos();
    this.retryNanos = checkedNanos;
  }

  /** Any thread may call it. */
  boolean hasWork() {
    return !unwanted.isEmpty();
  }

  /** Uploads one segment at most, since rounds wait meanwhile. Returns whether there is more. */
  boolean step(Map<PartitionId, PartitionBackup> partitions, SegmentWriter segments) {
    long keepMs = log.image().backup().getKeepMs();
    boolean due =
        elapsedMs(checkedNanos) >= Math.min(CHECK_MS_MAX, SaveLimits.periodMs(keepMs) / 4);
    if (lost.grown.getAndSet(false) || due || unwanted.isEmpty()) {
      List<LostSegments.Lost> routine = List.copyOf(unwanted);
      unwanted.clear();
      unwanted.addAll(lost.all()); // Repairs go first, also those that had to wait.
      unwanted.addAll(routine);
      if (due) {
        check(partitions, routine, keepMs);
      }
    }
    long beganNanos = context.time().nanos();
    if (unwanted.isEmpty() || beganNanos - retryNanos < 0) {
      return false;
    }
    LostSegments.Lost next = unwanted.iterator().next();
    try {
      return replace(next, partitions.get(next.partition()), segments);
    } catch (FlotillaException why) { // It goes last, so that it holds up no other.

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
      shortenEvicted(next.segment().getEndOffset(), partition, segments);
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

  private void check(
      Map<PartitionId, PartitionBackup> partitions, List<LostSegments.Lost> queued, long keepMs) {
    long periodMs = SaveLimits.periodMs(keepMs);
    Set<PartitionId> busy =
        queued.stream().map(LostSegments.Lost::partition).collect(Collectors.toSet());
    checkedNanos = context.time().nanos();
    scannedNanos.keySet().retainAll(partitions.keySet());
    for (PartitionBackup one : partitions.values()) {
      // Otherwise values could leave the backup before it has those that replace them.
      if (one.publishedEnd > 0 && one.lag() == null && !busy.contains(one.id)) {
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

  /**
   * Rewrites an evicted segment from the bucket, if that removes trimmed batches. It reads the row
   * again: the segment may have been evicted while it was queued, which changes that.
   */
  private void shortenEvicted(long end, PartitionBackup partition, SegmentWriter segments) {
    Segment old = partition.read((reader, now) -> reader.segments().at(end - 1));
    PartitionState state = partition.read((reader, now) -> now);
    long start = state.getLogStartOffset();
    if (old == null || lost.contains(old) || old.getFirstOffset() >= start || end <= start) {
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
    Piece piece = partition.read((reader, state) -> nextPiece(reader, state, target, partition));
    if (piece == null) {
      return false;
    }
    Replacement whole = piece.of();
    whole.uploaded().add(segments.upload(partition.id, piece.file(), piece.state()));
    boolean complete = piece.file().end() >= whole.end();
    // Only progress pauses compaction. Otherwise an outage of the bucket would fill the disks.
    log.holdCompaction(partition.id, !complete || whole.end() < target.getEndOffset());
    partition.replacement = complete ? null : whole;
    if (complete) {
      partition.replacing(whole.end());
      segments.replace(partition.id, whole.uploaded());
    }
    return true;
  }

  /**
   * Compaction can make batches many times larger: they list their offsets, and may compress worse.
   * So a replacement may need several segments. They are committed together.
   *
   * @param last the last segment that is replaced
   */
  record Replacement(Segment last, List<Segment> uploaded) {
    long end() {
      return last.getEndOffset();
    }

    /** Where its next segment begins; -1 if the log has changed, so that it must begin again. */
    long next(LogReader reader, PartitionState state) {
      Segment first = uploaded.get(0);
      long next = uploaded.get(uploaded.size() - 1).getEndOffset();
      boolean valid =
          !isStale(first, state)
              && state.getLocalStartOffset() <= first.getFirstOffset()
              && state.getLogStartOffset() <= next
              && last.equals(reader.segments().at(end() - 1));
      return valid ? next : -1;
    }
  }

  private record Piece(SegmentFile file, Replacement of, PartitionState state) {}

  private @Nullable Piece nextPiece(
      LogReader reader, PartitionState state, Segment target, PartitionBackup partition) {
    Replacement begun = partition.replacement;
    long next = begun == null ? -1 : begun.next(reader, state);
    if (begun == null || next < 0) {
      return firstPiece(reader, state, target, partition.publishedEnd);
    }
    SegmentFile file = new SegmentFile(next, context.limits().blockBytes());
    file.addFrom(reader, begun.end(), context.limits().segmentBytes());
    return new Piece(file, begun, state);
  }

  private @Nullable Piece firstPiece(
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
    Segment last = null;
    for (Segment one : old) {
      if (file.bytes() >= context.uploads().segmentBytes() / 2
          || (stale && one.getEndOffset() > publishedEnd)) {
        break;
      }
      last = one;
      file.addFrom(reader, one.getEndOffset(), context.limits().segmentBytes());
    }
    return last == null ? null : new Piece(file, new Replacement(last, new ArrayList<>()), state);
  }
}
