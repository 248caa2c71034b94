package io.flotilla.node.backup.save;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.backup.format.ObjectNames;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.Segment;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The listed segments of a Raft group that were found missing or damaged. Its leader uploads them
 * again, unless they are evicted. A new leader learns of them from the next check. Thread-safe.
 */
public final class LostSegments {

  /** More are found again by the next check. */
  private static final int COUNT_MAX = 100_000;

  /** A segment of a partition. */
  record Lost(PartitionId partition, Segment segment) {
    String name(long raftGroup) {
      return ObjectNames.segment(raftGroup, partition, segment);
    }

    long bytes() {
      return BackupFolder.objectBytes(segment);
    }

    /** Whether its log still lists it. */
    boolean isListed(LogReader log) {
      Segment now = log.segments().at(segment.getEndOffset() - 1);
      return now != null && now.getRandom() == segment.getRandom();
    }
  }

  @GuardedBy("this")
  private final Map<Long, Lost> byRandom = new LinkedHashMap<>();

  @GuardedBy("this")
  private boolean overflowed;

  private final AtomicBoolean manifest = new AtomicBoolean();

  /** How often the bucket was doubted since all segments were last looked for. */
  final AtomicInteger doubts = new AtomicInteger();

  /** Whether segments were added since the rewrites last looked. */
  final AtomicBoolean grown = new AtomicBoolean();

  // What was found since the last report. It may be replaced already.
  final AtomicReference<@Nullable Lost> newSegment = new AtomicReference<>();
  final AtomicReference<String> newManifest = new AtomicReference<>("");

  /** Reports a segment. Whatever has deleted it may have deleted more. */
  public synchronized void add(PartitionId partition, Segment segment) {
    Lost one = new Lost(partition, segment.toBuilder().clearBlocks().build());
    if (byRandom.size() >= COUNT_MAX) {
      overflowed = true;
    } else if (byRandom.putIfAbsent(segment.getRandom(), one) == null) {
      newSegment.set(one);
      grown.set(true);
      doubt();
    }
  }

  /** Reports what is wrong with a part of a manifest. The next round then begins a cycle. */
  public void addManifest(String what) {
    newManifest.set(what);
    manifest.set(true);
    doubt();
  }

  /** Says that the bucket may lack listed segments, as after a forced recovery. */
  void doubt() {
    doubts.incrementAndGet();
  }

  /** Whether a manifest is known to be damaged, or segments have yet to be looked for. */
  synchronized boolean isDoubted() {
    return manifest.get() || doubts.get() > 0 || overflowed;
  }

  boolean takeManifestFlag() {
    return manifest.getAndSet(false);
  }

  synchronized List<Lost> all() {
    return List.copyOf(byRandom.values());
  }

  synchronized boolean contains(Segment segment) {
    return byRandom.containsKey(segment.getRandom());
  }

  synchronized void moveLast(Segment segment) {
    Lost known = byRandom.remove(segment.getRandom());
    if (known != null) {
      byRandom.put(segment.getRandom(), known);
    }
  }

  synchronized void remove(Segment segment) {
    byRandom.remove(segment.getRandom());
    if (overflowed && byRandom.size() < COUNT_MAX / 2) {
      overflowed = false;
      doubt();
    }
  }
}
