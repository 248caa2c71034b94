package io.flotilla.node.backup.save;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.backup.format.ObjectNames;
import io.flotilla.node.backup.format.SegmentFile;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.Segment;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The listed segments of a Raft group that were found missing or damaged. Its leader uploads them
 * again, unless they are evicted. A new leader learns of them from the next check. Thread-safe.
 */
public final class LostSegments {

  /** More are found again by the next check. */
  private static final int COUNT_MAX = 100_000;

  private static final int DESCRIBED_MAX = 10;

  /** A segment of a partition. */
  record Lost(PartitionId partition, Segment segment) {}

  @GuardedBy("this")
  private final Map<Long, Lost> byRandom = new LinkedHashMap<>();

  private final AtomicBoolean manifest = new AtomicBoolean();

  /** Reports a segment. */
  public synchronized void add(PartitionId partition, Segment segment) {
    if (byRandom.size() < COUNT_MAX) {
      byRandom.put(
          segment.getRandom(), new Lost(partition, segment.toBuilder().clearBlocks().build()));
    }
  }

  /** Reports that a manifest is damaged. The next round then begins a cycle. */
  public void addManifest() {
    manifest.set(true);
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
  }

  synchronized List<String> describe(long raftGroup, BackupFolder folder, MetadataImage image) {
    return byRandom.values().stream()
        .limit(DESCRIBED_MAX)
        .map(
            one ->
                "%s, with %s of %s"
                    .formatted(
                        folder.url(ObjectNames.segment(raftGroup, one.partition, one.segment)),
                        SegmentFile.offsets(
                            one.segment.getFirstOffset(), one.segment.getEndOffset()),
                        image.nameOf(one.partition)))
        .toList();
  }
}
