package io.flotilla.node.partition;

import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.core.log.ArrivalTime;
import io.flotilla.node.core.log.EvictedPart;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.offsets.OffsetRows;
import io.flotilla.node.core.offsets.PendingOffsets;
import io.flotilla.node.core.offsets.ResumePoints;
import io.flotilla.node.core.work.WorkRows;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.GroupKinds;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.model.Owners;
import io.flotilla.node.store.View;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.EndResumePoints;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.ResolveFailing;
import io.flotilla.proto.state.v1.ResumePoint;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The committed offsets of consumer groups in a partition on this node. Thread-safe. Commands are
 * proposed here when this replica is the leader. Reads return this replica's applied state.
 */
public final class OffsetProposer {

  private static final int WAITING_READS_MAX = 8;
  private static final int WAITING_READ_BYTES = 32 << 10;

  /** Kafka Streams commits a few bytes of metadata, whose length varies. */
  private static final int SMALL_METADATA_BYTES = 256;

  private final Partition partition;

  private final View view;
  private final Set<String> unread = ConcurrentHashMap.newKeySet();
  private final Set<EndResumePoints> ending = ConcurrentHashMap.newKeySet();
  private final Map<String, Runnable> listeners = new ConcurrentHashMap<>();

  OffsetProposer(Partition partition, View view) {
    this.partition = partition;

    this.view = view;
  }

  /** Completes and fails like an append. A rejected command fails with the reason. */
  public CompletableFuture<AppendOutcome> propose(OffsetCommand command) {

    // A dispatcher has one command in flight, so it needs no share of its own.
    String user = command.hasWork() ? "work" : Owners.name(command.getOwner());
    return partition
        .propose(partition.command().setCommittedOffset(command).build(), user)
        .thenApply(outcome -> {
          Runnable listener = command.hasWork() ? null : listeners.get(command.getGroup());
          if (listener != null) {
            listener.run();
          }
          return accepted(command, outcome);
        });
  }

  /**
   * Tells a work group's dispatcher of commands that others have proposed, such as a redrive.
   *
   * @return what removes the listener
   */
  public Runnable listen(String group, Runnable listener) {
    listeners.put(group, listener);
    return () -> listeners.remove(group, listener);
  }

  /** Whether a command would add a group's row, or enlarge it by much. Reads that row. */
  boolean needsSpace(OffsetCommand command) {
    if (!command.hasClaim() && !command.hasCommit() && !command.hasReset()) {
      return false;
    }
    OffsetState row = OffsetRows.read(view, partition.id(), command.getGroup());
    return row == null
        || command.getCommit().getKafka().getMetadataBytes().size()
            > Math.max(SMALL_METADATA_BYTES, row.getKafka().getMetadataBytes().size());
  }

  private AppendOutcome accepted(OffsetCommand command, AppendOutcome outcome) {
    String group = "consumer group \"" + command.getGroup() + "\"";
    return switch (outcome.getError()) {
      case ERROR_REASON_UNSPECIFIED -> outcome;
      case ERROR_REASON_OFFSET_OUT_OF_RANGE ->
          throw FlotillaException.outOfRange(
              command.hasReset() ? command.getReset().getOffset() : command.getCommit().getOffset(),
              command.hasReset() ? partition.logStartOffset() : 0,
              partition.bounds().end());
      case ERROR_REASON_HISTORY_LOST ->
          throw partition
              .histories()
              .lost(command.getCommit().getOffset(), command.getCommit().getHistory());
      case ERROR_REASON_MEMBER_FENCED ->
          throw new FlotillaException(
              outcome.getError(),
              outcome.getCommittedOffset().getGeneration() == command.getGeneration()
                  ? "another user's member of " + group + " has " + partition.name()
                  : "%s has %s in generation %d, not %d"
                      .formatted(
                          group,
                          partition.name(),
                          outcome.getCommittedOffset().getGeneration(),
                          command.getGeneration()),
              outcome.getCommittedOffset().getGeneration() <= command.getGeneration()
                  ? Map.of("claim_lost", "true")
                  : Map.of("generation", "" + outcome.getCommittedOffset().getGeneration()),
              null,
              null);
      case ERROR_REASON_TRANSACTION_STATE,
          ERROR_REASON_TRANSACTION_LIMIT,
          ERROR_REASON_PRODUCER_FENCED,
          ERROR_REASON_POLICY_VIOLATION ->
          throw AppendRejection.ofTransaction(partition, command.getTransaction(), outcome);
      case ERROR_REASON_TRANSACTION_PENDING -> throw pending(command.getGroup());
      case ERROR_REASON_OFFSET_CONFLICT -> throw conflict(group, outcome);
      case ERROR_REASON_GROUP_KIND -> throw GroupKinds.isWorkGroup(command.getGroup());
      case ERROR_REASON_GROUP_LIMIT ->
          throw new FlotillaException(
              outcome.getError(),
              "%s has no room for an offset of %s (%s): delete unused groups"
                  .formatted(partition.name(), group, Owners.SHARE));
      default -> throw new FlotillaException(outcome.getError(), group + " in " + partition.name());
    };
  }

  private FlotillaException conflict(String group, AppendOutcome outcome) {
    OffsetState row = outcome.getCommittedOffset();
    long present = !outcome.hasCommittedOffset() || row.getNoOffset() ? -1 : row.getOffset();
    return AppendRejection.conflict(
        partition,
        present,
        "from_offset does not match: %s has %s in partition %d"
            .formatted(
                group,
                present < 0 ? "no offset" : "offset " + present,
                partition.id().partition()));
  }

  /** The error for a request that must wait for a group's pending offset. */
  public FlotillaException pending(String group) {
    return new FlotillaException(
        ErrorReason.ERROR_REASON_TRANSACTION_PENDING,
        "an open transaction has an offset of consumer group \"%s\" in %s"
            .formatted(group, partition.name()));
  }

  /** Whether an open transaction has an offset of the group. Ask before {@link #get}. */
  public boolean isPending(String group) {
    return partition.cachedState().hasTransactions()
        && PendingOffsets.exist(partition.rows(), group);
  }

  /** Commits of lower generations are fenced. Ask before {@link #isPending}. */
  public long generation(String group) {
    OffsetState row = OffsetRows.read(view, partition.id(), group);
    return row == null ? 0 : row.getGeneration();
  }

  /** The time in the group's row; 0 if it has none. */
  public long unixMs(String group, long bornGeneration) {
    OffsetState row = OffsetRows.read(view, partition.id(), group);
    return row == null || row.getGeneration() < bornGeneration ? 0 : row.getCommittedUnixMs();
  }

  /** Whether a Kafka client has committed "no offset". An aborted commit has no sequence. */
  public boolean isCleared(String group, long bornGeneration) {
    OffsetState row = OffsetRows.read(view, partition.id(), group);
    return row != null
        && row.getNoOffset()
        && row.getGeneration() >= bornGeneration
        && row.hasKafka()
        && row.getOrder().getSequence() >= 0;
  }

  /** See {@link ResumePoints}. */
  public Collection<ResumePoint> resumePoints(long reader) {
    return ResumePoints.of(view, partition.rows().prefix(), reader).values();
  }

  /**
   * Ends resume points, unless they are set again meanwhile. If that fails, as after a change of
   * leader, they stay until the next call.
   *
   * @param later runs a task when their time is over
   */
  public void endResumePoints(EndResumePoints points, Executor later) {
    if (ending.add(points)) {
      later.execute(() -> {
        var unused =
            propose(OffsetCommand.newBuilder().setEndResume(points).build())
                .whenComplete((_, _) -> ending.remove(points));
      });
    }
  }

  /** A consumer group's committed offset; null when it has none. */
  public @Nullable OffsetState get(String group) {
    OffsetState row = OffsetRows.read(view, partition.id(), group);
    return row == null || row.getNoOffset() ? null : row;
  }

  /**
   * Whether the group has members but none of them reads the topic. New events are then not counted
   * as lag. This is the coordinator's last report; false if there was none.
   */
  public boolean isUnread(String group) {
    return unread.contains(group);
  }

  /** Records the report of the group's coordinator. */
  public void setUnread(String group, boolean is) {
    if (is) {
      unread.add(group);
    } else {
      unread.remove(group);
    }
  }

  /** All rows, by consumer group. See {@link OffsetRows#all}. */
  public Map<String, OffsetState> all() {
    Map<String, OffsetState> rows = OffsetRows.all(view, partition.id());
    unread.retainAll(rows.keySet()); // No report follows for a group whose offset was deleted.
    return rows;
  }

  /**
   * The next event that a consumer group has to process.
   *
   * @param offset the offset of the first stored event from the committed offset on, or the end of
   *     the log. Compaction may have removed all events after a committed offset
   * @param appendMs when that event was appended, in milliseconds since 1970; 0 = there is none
   */
  public record Waiting(long offset, long appendMs) {}

  /**
   * Takes the events out of a redrive that are not the ones that their dead letters name. After a
   * forced recovery, offsets are used again. Reads batches, but never the bucket.
   */
  public OffsetCommand withKnownOrigins(OffsetCommand redrive) {
    ResolveFailing.Builder events = redrive.getResolve().toBuilder();
    StoredBatch batch = StoredBatch.getDefaultInstance();
    for (int i = 0; i < events.getOffsetsCount(); i++) {
      long offset = events.getOffsets(i);
      if (offset < partition.logStartOffset() || offset >= partition.bounds().end()) {
        events.setOffsets(i, -1);
        continue;
      } else if (partition.isEvicted(offset)) {
        continue;
      }
      if (offset < batch.getBaseOffset() || offset >= BatchOffsets.next(batch)) {
        LogCursor cursor = partition.open(offset, Isolation.READ_UNCOMMITTED, "");
        batch =
            cursor.next(1).batches().stream().findFirst().orElse(StoredBatch.getDefaultInstance());
        cursor.requireLoaded();
      }
      int index = BatchOffsets.indexOf(batch, offset);
      if (index >= batch.getBatch().getEventCount()
          || BatchOffsets.of(batch, index) != offset
          || batch.getAppendTimeUnixMs() != events.getReopenAppendUnixMs(i)) {
        events.setOffsets(i, -1);
      }
    }
    return redrive.toBuilder().setResolve(events).build();
  }

  /** The rows of a work group. */
  public WorkRows workRows(String group) {
    return new WorkRows(view, partition.id(), group);
  }

  /**
   * The next event for a group. For a work group it is the first open one whose key is not parked.
   */
  public Waiting waitingFor(String group, OffsetState row) {
    long from = Math.max(row.getOffset(), row.getWork().getProgress().getWaitingOffset());
    return waitingFrom(row.hasWork() ? workRows(group).nextOpen(from, row.getWork()) : from);
  }

  /** The end for a group's lag: that of the log, without the aborted events that it ends with. */
  public long lagEnd() {
    PartitionState state = partition.cachedState();
    return state.hasTransactions() && !state.getTransactions().hasFirstOpenOffset()
        ? state.getTransactions().getCommittedEndOffset()
        : partition.bounds().end();
  }

  /**
   * The next event at or after an offset; it may be of an open transaction. Reads little, and never
   * the bucket. So after many aborted events, it takes one of them for the next.
   */
  public Waiting waitingFrom(long offset) {
    // A Kafka client may commit beyond the end.
    long from = Math.max(Math.min(offset, partition.bounds().end()), partition.logStartOffset());
    long end = partition.bounds().end();
    if (from >= lagEnd()) {
      return new Waiting(Math.max(from, end), 0);
    }
    for (int reads = 0; ; reads++) {
      PartitionState state = partition.state();
      if (EvictedPart.contains(state, from)) {
        long near = new LogReader(view, partition.id()).evicted().appendTimeNear(from, state);
        return new Waiting(from, ArrivalTime.ofEvent(state, from, near));
      }
      boolean skipsAborted = reads < WAITING_READS_MAX && from < partition.bounds().stable();
      LogCursor cursor =
          partition.open(
              from, skipsAborted ? Isolation.READ_COMMITTED : Isolation.READ_UNCOMMITTED, "");
      ReadResult read = cursor.next(reads == 0 ? 1 : WAITING_READ_BYTES);
      if (cursor.isLoading()) { // It was evicted meanwhile.
        continue;
      }
      for (StoredBatch batch : read.batches()) {
        int first = BatchOffsets.indexOf(batch, from);
        if (first < batch.getBatch().getEventCount()) {
          long found = BatchOffsets.of(batch, first);
          return new Waiting(found, ArrivalTime.ofEvent(state, found, batch.getAppendTimeUnixMs()));
        }
      }
      from = read.nextOffset();
      if (from >= read.bounds().end()) {
        return new Waiting(from, 0);
      }
    }
  }
}
