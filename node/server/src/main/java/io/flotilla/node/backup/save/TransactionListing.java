package io.flotilla.node.backup.save;

import com.google.common.collect.Lists;
import io.flotilla.node.core.backup.TransactionExport;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.model.LogBounds;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.View;
import io.flotilla.proto.internal.v1.UndecidedEvents;
import io.flotilla.proto.state.v1.ManifestEntry;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.SavedAborts;
import io.flotilla.proto.state.v1.SavedLog;
import io.flotilla.proto.state.v1.SavedRange;
import io.flotilla.proto.state.v1.SavedTransactions;
import java.util.List;
import java.util.function.Function;

/**
 * Adds a partition's transactions to the manifests of one cycle, as they were in each round's
 * {@link Pause}. A manifest lists only the new aborts. Confined to one thread at a time.
 */
final class TransactionListing {
  private static final int RANGE_BYTES_MAX = 32;

  final PartitionId id;
  private final ManifestWriter manifests;
  private final int rangesAPage;

  /** What the finished manifests have said. */
  private SavedTransactions listed = SavedTransactions.getDefaultInstance();

  private long listedPages;

  // The partition during this round's pause.
  private SavedTransactions paused = listed;
  private LogBounds bounds = new LogBounds(0, 0, 0);

  private long pages;
  private boolean used;
  private boolean torn;

  TransactionListing(PartitionId id, ManifestWriter manifests, SaveLimits limits) {
    this.id = id;
    this.manifests = manifests;
    this.rangesAPage = Math.max(1, limits.pageBytes() / RANGE_BYTES_MAX);
  }

  /** Reads the pause's snapshot. */
  void note(View snapshot) {
    PartitionState state = new LogReader(snapshot, id).state();
    paused = new TransactionExport(snapshot, id, state).summary();
    pages = listedPages;
    bounds = LogBounds.of(state);
    used = state.hasTransactions();
  }

  /** Reads from a new snapshot, and closes it. */
  interface Snapshots {
    List<SavedRange> read(Function<TransactionExport, List<SavedRange>> reading);
  }

  /**
   * Adds the transactions that were aborted since the last manifest's pause. An abort is final, so
   * later snapshots have it, too. Only a trim deletes it, so the log's bounds must be read after
   * this.
   */
  void addAborted(Snapshots snapshots) {
    if (!used || paused.equals(listed)) {
      return;
    }
    addPages(snapshots.read(export -> export.abortedAmongOpen(listed)));
    for (long next = listed.getEndOffset(); next < bounds.end(); ) {
      long after = next;
      List<SavedRange> some =
          snapshots.read(export -> export.aborted(after, bounds.end(), rangesAPage));
      addPages(some);
      next = some.size() < rangesAPage ? bounds.end() : some.get(some.size() - 1).getEndOffset();
    }
    manifests.whenFinished(
        () -> {
          listed = paused;
          listedPages = pages;
        });
  }

  private void addPages(List<SavedRange> ranges) {
    for (List<SavedRange> some : Lists.partition(ranges, rangesAPage)) {
      var page = SavedAborts.newBuilder().setLogEndOffset(paused.getEndOffset()).addAllRanges(some);
      manifests.add(id, ManifestEntry.newBuilder().setAborted(page));
      pages++;
    }
  }

  /**
   * Completes the log's bounds in the manifest.
   *
   * @param state no batch of the manifest was read from a later one
   */
  void addTo(SavedLog.Builder log, PartitionState state) {
    used = state.hasTransactions();
    torn =
        state.getLogStartOffset() > bounds.start()
            || state.getCompaction().getIndexedOffset() > bounds.stable();
    if (used) {
      log.setTransactions(paused.toBuilder().setAbortedPages(pages));
    }
  }

  /** Whether the partition has had a transaction. */
  boolean isUsed() {
    return used;
  }

  /**
   * Whether events may have been removed because of a commit after the pause: as its input, or as
   * older values. A restore aborts that transaction, and would need them.
   */
  boolean isTorn() {
    return torn;
  }

  UndecidedEvents undecided() {
    return UndecidedEvents.newBuilder()
        .setPartitionId(id.toLong())
        .setFirstOffset(bounds.stable())
        .setEndOffset(bounds.end())
        .build();
  }
}
