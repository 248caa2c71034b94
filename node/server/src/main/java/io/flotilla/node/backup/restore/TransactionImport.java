package io.flotilla.node.backup.restore;

import io.flotilla.node.backup.format.ManifestIndex;
import io.flotilla.node.core.backup.TransactionExport;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.AlterRestore;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ApplyStaged;
import io.flotilla.proto.state.v1.ImportTransactions;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.RestoreJob;
import io.flotilla.proto.state.v1.SavedAborts;
import io.flotilla.proto.state.v1.SavedLog;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Tells restored partitions which of their transactions a point has committed.
 *
 * <p>A standby may be promoted at any moment, and without the bucket. All partitions must then have
 * the same point. So this is a two-phase commit: they stage the point, the metadata records it, and
 * they apply it. Idempotent; blocks.
 *
 * @param point the point's number
 */
public record TransactionImport(RestoreTarget target, long point) {
  private static final int PAGES_A_COMMIT = 32;

  /**
   * Stages the state of partitions that have their events. Aborts are final, and count at once.
   * They go first: without them, the staged state would commit their events.
   *
   * @param last no point follows, so what this one leaves undecided or in doubt is aborted
   */
  void stage(List<PartitionCopy> copies, boolean last, RestoreContext context) {
    context.sideBySide(
        PartitionCopy.byManifest(copies).entrySet(),
        some -> some.forEachRemaining(group -> importAborted(group.getKey(), group.getValue())));
    List<PartitionCommand> aborts = new ArrayList<>();
    List<PartitionCommand> logs = new ArrayList<>();
    for (PartitionCopy copy : copies) {
      SavedLog.Builder log = copy.saved.log().toBuilder().clearHistories();
      if (last) {
        var rest =
            SavedAborts.newBuilder()
                .addAllRanges(TransactionExport.undecided(log.getTransactions()));
        copy.saved.inDoubt().ifPresent(rest::addRanges);
        aborts.add(command(copy.target, step().setAborted(rest)));
        log.getTransactionsBuilder().clearOpen().setEndOffset(copy.next);
      }
      logs.add(command(copy.target, step().setLog(log)));
    }
    commit(aborts);
    commit(logs);
  }

  private void importAborted(ManifestIndex index, List<PartitionCopy> copies) {
    Map<Long, PartitionCopy> byId = new HashMap<>();
    BitSet parts = new BitSet();
    for (PartitionCopy copy : copies) {
      byId.put(copy.source.toLong(), copy);
      // Otherwise a log that stands still would have all its aborts read for each new offset.
      if (!copy.decided.equals(copy.saved.log().getTransactions())) {
        parts.or(copy.saved.abortedParts(copy.decided.getEndOffset()));
      }
    }
    List<PartitionCommand> pages = new ArrayList<>();
    index.scan(
        parts,
        (part, entry) -> {
          PartitionCopy copy = byId.get(entry.getPartitionId());
          if (copy == null || !entry.hasAborted()) {
            return;
          }
          SavedAborts.Builder page = SavedAborts.newBuilder();
          entry.getAborted().getRangesList().stream()
              .filter(TransactionExport.undecidedIn(copy.decided))
              .forEach(page::addRanges);
          if (page.getRangesCount() > 0) {
            pages.add(command(copy.target, step().setAborted(page)));
          }
          if (pages.size() == PAGES_A_COMMIT) {
            commit(pages);
            pages.clear();
          }
        });
    commit(pages);
  }

  /**
   * Applies the point in those of the partitions that have staged it.
   *
   * @param promoting they also abort what is undecided then, and take no more imports
   */
  void apply(List<PartitionId> partitions, boolean promoting) {
    var step = step().setApply(ApplyStaged.newBuilder().setLast(promoting));
    List<PartitionCommand> left = partitions.stream().map(id -> command(id, step)).toList();
    while (!left.isEmpty()) {
      List<AppendOutcome> outcomes = commit(left);
      left =
          IntStream.range(0, left.size())
              .filter(i -> outcomes.get(i).getMore())
              .mapToObj(left::get)
              .toList();
    }
  }

  /** Applies the point that a standby has recorded, in all of its partitions. */
  static void applyRecorded(RestoreTarget target, RestoreJob job) {
    List<PartitionId> all =
        target.image().restoringTopics(job.getNumber()).stream()
            .flatMap(topic -> IntStream.range(0, topic.partitionCount()).mapToObj(topic::partition))
            .toList();
    new TransactionImport(target, job.getStagedPoint()).apply(all, job.getPromoting());
  }

  /**
   * Promotes a standby. From its first change on, no other point is recorded. If it fails after
   * that, the {@link Restorer} completes it. Several threads may run it.
   *
   * @param notes the gaps and warnings
   */
  public static void promote(RestoreTarget target, long number, RestoreJob.Builder notes) {
    AlterRestore.Builder change = AlterRestore.newBuilder().setNumber(number);
    try {
      if (!Restorer.job(target, number).getPromoting()) {
        target.alter(change.setJob(notes.setPromoting(true)).build());
      }
      RestoreJob job = Restorer.job(target, number);
      if (job.getTransactions()) {
        applyRecorded(target, job);
      }
      RestoreJob.Builder end = RestoreJob.newBuilder().setEnded(true);
      // An import may have skipped offsets since the caller has looked.
      target.alter(
          change.setJob(job.getSkipped().isEmpty() ? end : end.addGaps(job.getSkipped())).build());
    } catch (FlotillaException why) {
      RestoreJob job = Restorer.job(target, number);
      if (!job.getEnded() || job.getCancelled()) {
        throw why;
      }
    }
  }

  private ImportTransactions.Builder step() {
    return ImportTransactions.newBuilder().setPoint(point);
  }

  private static PartitionCommand command(PartitionId id, ImportTransactions.Builder step) {
    return PartitionCommand.newBuilder()
        .setPartitionId(id.toLong())
        .setImportTransactions(step)
        .build();
  }

  private List<AppendOutcome> commit(List<PartitionCommand> commands) {
    List<AppendOutcome> outcomes = target.commit(commands);
    for (int i = 0; i < outcomes.size(); i++) {
      ErrorReason error = outcomes.get(i).getError();
      if (error != ErrorReason.ERROR_REASON_UNSPECIFIED
          && error != ErrorReason.ERROR_REASON_POLICY_VIOLATION) { // Its import has ended.
        String name = target.image().nameOf(PartitionId.of(commands.get(i).getPartitionId()));
        throw new FlotillaException(error, name + " has rejected its transactions with " + error);
      }
    }
    return outcomes;
  }
}
