package io.flotilla.node.core.backup;

import io.flotilla.node.core.log.AbortedRanges;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.transaction.TransactionRows;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.View;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.PartitionTransaction;
import io.flotilla.proto.state.v1.SavedRange;
import io.flotilla.proto.state.v1.SavedTransactions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Reads a partition's transactions from a snapshot, as the backup keeps them. Any thread. */
public record TransactionExport(View view, PartitionId partition, PartitionState state) {

  /** On a standby, it is that of the last point that was applied. */
  public SavedTransactions summary() {
    long end = state.getNextOffset();
    SavedTransactions.Builder saved = SavedTransactions.newBuilder().setEndOffset(end);
    if (!state.hasTransactions()) {
      return saved.setCommittedEndOffset(end).build();
    }
    KeyPrefix prefix = KeyPrefix.of(view, partition);
    if (RestoredTransactions.isImporting(state)) {
      return RestoredTransactions.applied(view, prefix);
    }
    if (state.getTransactions().hasFirstOpenOffset()) {
      for (PartitionTransaction row : new TransactionRows(view, prefix).open()) {
        if (row.hasFirstOffset()) {
          saved
              .addOpenBuilder()
              .setProducerId(row.getPermit().getProducer().getId())
              .setFirstOffset(row.getFirstOffset())
              .setEndOffset(row.getEndOffset());
        }
      }
    }
    return saved.setCommittedEndOffset(state.getTransactions().getCommittedEndOffset()).build();
  }

  /** The aborted transactions that were open in an earlier summary, and wrote nothing after it. */
  public List<SavedRange> abortedAmongOpen(SavedTransactions earlier) {
    AbortedRanges aborted = new AbortedRanges(view, KeyPrefix.of(view, partition), state);
    return earlier.getOpenList().stream()
        .map(open -> saved(aborted.next(open.getProducerId(), open.getFirstOffset())))
        .filter(range -> range.getEndOffset() <= earlier.getEndOffset())
        .toList();
  }

  /**
   * The first aborted transactions with after &lt; end ≤ upTo. Those with the same end stay
   * together, even beyond the count, so the next call can continue after it.
   */
  public List<SavedRange> aborted(long after, long upTo, int count) {
    List<SavedRange> ranges = new ArrayList<>();
    AbortedRanges.visit(
        Math.max(after, state.getLogStartOffset()),
        view,
        KeyPrefix.of(view, partition),
        range -> {
          long endMax = ranges.size() < count ? upTo : ranges.get(count - 1).getEndOffset();
          return range.end() <= endMax && ranges.add(saved(range));
        });
    return ranges;
  }

  /** The ranges of the batches that are undecided in a summary. The last one has no end. */
  public static List<SavedRange> undecided(SavedTransactions summary) {
    List<SavedRange> ranges = new ArrayList<>(summary.getOpenList());
    ranges.add(
        saved(
            new AbortedRanges.Range(
                AbortedRanges.ALL_PRODUCERS, summary.getEndOffset(), Long.MAX_VALUE)));
    return ranges;
  }

  /** Tests whether a transaction was undecided in a summary. */
  public static Predicate<SavedRange> undecidedIn(SavedTransactions summary) {
    Map<Long, Long> firstOf = new TreeMap<>();
    summary.getOpenList().forEach(open -> firstOf.put(open.getProducerId(), open.getFirstOffset()));
    return range ->
        range.getEndOffset() > firstOf.getOrDefault(range.getProducerId(), summary.getEndOffset());
  }

  private static SavedRange saved(AbortedRanges.Range range) {
    return SavedRange.newBuilder()
        .setProducerId(range.producerId())
        .setFirstOffset(range.first())
        .setEndOffset(range.end())
        .build();
  }
}
