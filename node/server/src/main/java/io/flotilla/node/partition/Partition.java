package io.flotilla.node.partition;

import static java.util.Objects.requireNonNull;

import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.core.log.EvictedPart;
import io.flotilla.node.core.log.Histories;
import io.flotilla.node.core.log.LogDigest;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.log.TimeHit;
import io.flotilla.node.core.machine.CommandKind;
import io.flotilla.node.core.transaction.TransactionRows;
import io.flotilla.node.metrics.TopicTraffic;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.HeapCharge;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.model.LogBounds;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.ProposalException;
import io.flotilla.node.store.View;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A topic partition hosted on this node. Thread-safe. Appends are proposed here when this replica
 * is the leader. Reads are served from this replica's applied state, on a leader or a follower.
 */
public final class Partition {

  private final PartitionId id;
  private final Replica replica;
  private final RaftGroupLog log;
  final LogReader reader;
  private final OffsetProposer committedOffsets;
  private final BatchLimits limits;
  private final Map<CommandKind.Limit, InFlightBytes> inFlight;
  final HighWatermark highWatermark;
  private final AtomicBoolean suspect = new AtomicBoolean();
  private final LongAdder corruptReads;
  private final TailCache.Tail tail;
  private final TopicTraffic traffic;
  private final TopicGate gate;

  private final BlockCache blocks;
  private final DeletionLimits deletionLimits = new DeletionLimits(this);
  private final LeaderCompression compression = new LeaderCompression();
  final AtomicReference<PartitionState> sized =
      new AtomicReference<>(PartitionState.getDefaultInstance()); // set by PartitionSet

  Partition(
      PartitionId id,
      RaftGroupLog log,
      View view,
      BatchLimits limits,
      Map<CommandKind.Limit, InFlightBytes> inFlight,
      LongAdder corruptReads,
      TailCache.Tail tail,
      TopicTraffic traffic,
      TopicGate gate,
      BlockCache blocks) {

    this.blocks = blocks;
    this.id = id;
    this.gate = gate;
    this.traffic = traffic;
    this.tail = tail;
    this.replica = log.replica;
    this.log = log;
    this.limits = limits;
    this.inFlight = inFlight;
    this.corruptReads = corruptReads;
    this.committedOffsets = new OffsetProposer(this, view);
    this.reader = new LogReader(view, id);
    this.highWatermark = new HighWatermark(LogBounds.of(reader.state()));
  }

  public PartitionId id() {
    return id;
  }

  /** Whether this replica is a ready leader. A closed partition is not, even if its group is. */
  public boolean leads() {
    return !closed() && replica.isLeaderReady();
  }

  public long logStartOffset() {
    return bounds().start();
  }

  /** The bounds of what this replica has applied. */
  public LogBounds bounds() {
    return highWatermark.bounds();
  }

  /** The traffic counters of its topic. Data sent to readers is counted there. */
  public TopicTraffic traffic() {
    return traffic;
  }

  public LeaderCompression compression() {
    return compression;
  }

  /** Bytes that were accepted here and are not yet applied. */
  public long inFlightBytes() {
    return inFlight(CommandKind.Limit.EVENTS).partition().used();
  }

  InFlightBytes inFlight(CommandKind.Limit limit) {
    return requireNonNull(inFlight.get(limit));
  }

  /** Whether the partition is closed: the topic was deleted, or this node is stopping. */
  public boolean closed() {
    return highWatermark.closed();
  }

  /** An empty command for this partition. */
  public PartitionCommand.Builder command() {
    return PartitionCommand.newBuilder().setPartitionId(id.toLong());
  }

  /**
   * Commits a command of this partition. Completes with its outcome, which may be a rejection, once
   * it is on the disks of a majority and applied here. Futures complete in order on Raft's threads,
   * so callbacks must only hand work off. Fails at once if this node does not lead, or the rules of
   * its {@link CommandKind} forbid it; then nothing was written. Fails later with OUTCOME_UNKNOWN.
   *
   * @param user whose share of the bytes in flight it takes; empty without a login
   */
  public CompletableFuture<AppendOutcome> propose(PartitionCommand command, String user) {
    return deletionLimits.jobs.counting(command, () -> log.propose(command, user, this));
  }

  /** Proposes a batch. If the log rejects it, the future fails. */
  public CompletableFuture<Appended> append(CheckedAppend checked, String user) {
    AppendBatch batch = checked.command();
    long begin = System.nanoTime();
    CompletableFuture<Appended> result = new CompletableFuture<>();
    var unused =
        propose(command().setAppend(batch).build(), user)
            .whenComplete((outcome, fault) ->
                complete(result, batch, outcome, fault, System.nanoTime() - begin));
    return result;
  }

  /** See {@link LogReader#repeated}. It sees all batches that were proposed before the call. */
  public CompletableFuture<Optional<Appended>> repeated(
      AppendBatch numbers, int events, Executor executor) {
    return log.barrierBehind(id)
        .exceptionallyCompose(fault -> notLeader())
        .thenApplyAsync(
            applied -> {
              AppendOutcome stored = reader.repeated(numbers, events);
              requireOpen();
              return Optional.ofNullable(stored).map(Partition::appended);
            },
            executor);
  }

  private static Appended appended(AppendOutcome outcome) {
    return new Appended(
        outcome.getFirstOffset(), outcome.getAppendTimeUnixMs(), outcome.getDuplicate());
  }

  /** Whether a restore or a deletion keeps clients out. */
  public TopicGate gate() {
    return gate;
  }

  <T> CompletableFuture<T> notLeader() {
    return CompletableFuture.failedFuture(
        FlotillaException.notLeader("this node does not lead partition " + id, null));
  }

  private void complete(
      CompletableFuture<Appended> result,
      AppendBatch batch,
      @Nullable AppendOutcome outcome,
      @Nullable Throwable fault,
      long nanos) {
    if (outcome == null) {
      result.completeExceptionally(
          fault == null ? ProposalException.rejection(null) : FlotillaException.unwrap(fault));
    } else if (outcome.getError() != ErrorReason.ERROR_REASON_UNSPECIFIED) {
      result.completeExceptionally(AppendRejection.of(this, batch, outcome));
    } else {
      if (!outcome.getDuplicate()) {
        EventBatch content = batch.getBatch();
        traffic.published(content.getEventCount(), content.getPayload().size(), nanos);
      }
      result.complete(appended(outcome));
    }
  }

  /**
   * Deletes the events before an offset on all replicas, and returns the new log start. Completes
   * and fails like an append. Stops at the stable offset. Fails with OFFSET_OUT_OF_RANGE beyond the
   * end.
   */
  public CompletableFuture<Long> trim(long upToOffset) {
    return deletionLimits.trim(upToOffset);
  }

  /** For messages, such as "partition orders-2". */
  String name() {
    return gate.image().get().nameOf(id);
  }

  public DeletionLimits deletionLimits() {
    return deletionLimits;
  }

  /** The committed offsets of consumer groups in this partition. */
  public OffsetProposer committedOffsets() {
    return committedOffsets;
  }

  /** The transactions that this replica knows. {@link #cachedState} tells whether any is open. */
  public TransactionRows transactions() {
    return new TransactionRows(reader.view(), reader.prefix());
  }

  /** After THROTTLED: runs the signal once when there is capacity. It must only hand work off. */
  public void awaitCapacity(CheckedAppend checked, String user, Runnable signal) {
    inFlight(CommandKind.Limit.EVENTS)
        .awaitCapacity(user, InFlightBytes.of(checked.command()), signal);
  }

  /**
   * Opens a cursor, the only way to read events. An offset that cannot be read yet is valid.
   *
   * @param user whose share of the cache evicted events take
   */
  public LogCursor open(long offset, Isolation isolation, String user) {
    return new LogCursor(this, offset, isolation, user);
  }

  /** See {@link LogCursor#next}. Throws {@link NotLoaded} for events that are in the bucket. */
  ReadResult read(long offset, Isolation isolation, int maxBytes, String user) {
    gate.requireReadable();
    LogBounds bounds = bounds();
    if (offset < bounds.start()) {
      throw histories().outOfRange(offset, bounds.start(), bounds.end());
    }
    long end = bounds.readableEnd(isolation);
    List<StoredBatch> batches = offset >= end ? List.of() : stored(offset, end, maxBytes, user);
    if (offset < end && (batches.isEmpty() || batches.get(0).getBaseOffset() > offset)) {
      // The events were removed by compaction, or trimmed after the log start was read above.
      long kept = reader.state().getLogStartOffset();
      if (offset < kept) {
        throw histories().outOfRange(offset, kept, bounds.end());
      }
    }
    List<StoredBatch> visible =
        isolation == Isolation.READ_COMMITTED ? reader.withoutAborted(offset, batches) : batches;
    requireOpen();
    int last = batches.size() - 1;
    long next = last < 0 ? Math.max(offset, end) : BatchOffsets.next(batches.get(last));
    if (next >= end) {
      tail.wanted();
    }
    boolean endsAborted =
        last >= 0
            && (visible.isEmpty() || BatchOffsets.next(visible.get(visible.size() - 1)) < next);
    return new ReadResult(
        visible, next, bounds, endsAborted ? batches.get(last).getAppendTimeUnixMs() : 0);
  }

  /** After a read: the rows may have been deleted, so an empty result could be wrong. */
  public void requireOpen() {
    if (closed()) {
      throw FlotillaException.notLeader("partition " + id + " is no longer on this node", null);
    }
  }

  private List<StoredBatch> stored(long offset, long end, int maxBytes, String user) {
    List<StoredBatch> newest = tail.read(offset, end, maxBytes);
    if (!newest.isEmpty()) {
      return newest;
    }
    try {
      return new EvictedReader(reader, blocks, user, false).batches(offset, end, maxBytes);
    } catch (FlotillaException e) {
      if (e.reason() == ErrorReason.ERROR_REASON_CORRUPT_DATA) {
        foundCorrupt();
      }
      throw e;
    }
  }

  /** Records that a read has found corrupt data, so that the replica is verified soon. */
  public void foundCorrupt() {
    suspect.set(true);
    corruptReads.increment();
  }

  /** Whether a read has found corrupt data since the last call. */
  public boolean takeCorruptionFlag() {
    return suspect.getAndSet(false);
  }

  /**
   * Reads a range of this replica, checks each batch, and returns a digest. Blocks on disk I/O. The
   * range is capped at the log's end. Fails with OFFSET_OUT_OF_RANGE below the local start.
   */
  public LogDigest digest(long from, long to, long maxBytes, HeapCharge heap) {
    LogBounds bounds = bounds();
    if (from < bounds.start()) {
      throw FlotillaException.outOfRange(from, bounds.start(), bounds.end());
    }
    return reader.digest(from, Math.min(to, bounds.end()), maxBytes, heap);
  }

  /** A consistent snapshot of this replica's stored state. */
  public PartitionState state() {
    return reader.state();
  }

  /** Whether the event at an offset is only in the bucket. */
  public boolean isEvicted(long offset) {
    return EvictedPart.contains(requireNonNull(sized.get()), offset);
  }

  public Histories histories() {
    return reader.histories();
  }

  /** A linearizable read of the log's end, confirmed by an entry committed after the call. */
  public CompletableFuture<Long> end() {
    return endAfter(log::barrier);
  }

  /** Likewise, for frequent readers that can share a confirmation from a moment ago. */
  public CompletableFuture<Long> recentEnd() {
    return endAfter(log::recentBarrier);
  }

  private CompletableFuture<Long> endAfter(Supplier<CompletableFuture<Void>> barrier) {
    if (closed() || !replica.isLeader()) {
      return notLeader();
    }
    FlotillaException restoring = gate.ofRead();
    if (restoring != null) {
      return CompletableFuture.failedFuture(restoring);
    }
    return barrier
        .get()
        .handle((done, fault) -> {
          if (fault != null) {
            throw new FlotillaException(
                ErrorReason.ERROR_REASON_OFFSET_NOT_AVAILABLE,
                "the leader of partition " + id + " does not know the end of the log yet");
          }
          return bounds().end();
        });
  }

  /** Searches by time for a call, which has an executor and ends after some milliseconds. */
  public TimeLookups lookups(String user, Executor executor, LongSupplier leftMs) {
    return new TimeLookups(user, executor, leftMs);
  }

  /**
   * Finds offsets by time, up to the log's end. A search in local events ends on the calling
   * thread. One in evicted events holds no thread while it waits for the bucket.
   */
  public final class TimeLookups {

    /** A search that waits checks this often whether its call has ended. */
    private static final long CHECK_MS = 500;

    private final EvictedReader events;
    private final Executor executor;
    private final LongSupplier leftMs;

    private TimeLookups(String user, Executor executor, LongSupplier leftMs) {
      this.events = new EvictedReader(reader, blocks, user, true);
      this.executor = executor;
      this.leftMs = leftMs;
    }

    /** The earliest event whose timestamp is not before the given one. */
    public CompletableFuture<Optional<TimeHit>> firstAtOrAfter(long timestampMs, HeapCharge heap) {
      var search = events.log.searchFirst(timestampMs, bounds().end(), limits, heap);
      return run(() -> Optional.ofNullable(search.get()));
    }

    /** The end of the log as it was at a time, given its current end. */
    public CompletableFuture<Long> endAt(long timeMs, long end) {
      return run(events.log.searchEnd(timeMs, end));
    }

    /** See {@link LogReader#lostFrom}. */
    public CompletableFuture<OptionalLong> lostFrom(long endThen, long end) {
      return run(() -> events.log.lostFrom(endThen, end));
    }

    private <T> CompletableFuture<T> run(Supplier<T> search) {
      try {
        T found = search.get();
        events.reached(Long.MAX_VALUE);
        requireOpen();
        return CompletableFuture.completedFuture(found);
      } catch (NotLoaded loading) {
        long ms = Math.min(CHECK_MS, leftMs.getAsLong());
        if (ms <= 0) {
          return CompletableFuture.failedFuture(loading.late());
        }
        CompletableFuture<Void> signalled = new CompletableFuture<>();
        Waiter waiter = loading.await(() -> signalled.complete(null));
        return signalled
            .completeOnTimeout(null, ms, TimeUnit.MILLISECONDS)
            .thenRun(waiter::cancel)
            .thenComposeAsync(woken -> run(search), executor);
      } catch (RuntimeException e) {
        return CompletableFuture.failedFuture(e);
      }
    }
  }

  /** Whether this replica is being rebuilt and is not yet a member of its Raft group. */
  public boolean joining() {
    return replica.isJoining();
  }

  /** Whether this replica's rows were found to be corrupt, and are being rebuilt. */
  public boolean quarantined() {
    return replica.isQuarantined();
  }

  /** Whether a reader must continue on another node, because this replica is closed or stale. */
  public boolean refusesReaders() {
    return closed() || replica.isStale();
  }

  /** Whether this replica is in touch with a leader, and lags by at most seconds. */
  public boolean follows() {
    return !refusesReaders() && !replica.isCatchingUp();
  }

  /** On the leader: whether a peer is healthy and nearly in sync. */
  public boolean hasHealthyFollower(String peer) {
    return replica.health().unfitness(peer) == 0 && replica.isCaughtUp(peer);
  }

  /** The present term of its Raft group, as this replica knows it. */
  public long term() {
    return replica.status().term();
  }

  public ReplicaStatus status() {
    return ReplicaStatus.of(this, replica.status(), requireNonNull(sized.get()));
  }

  /** The log of its Raft group, which other partitions may share. */
  public RaftGroupLog raftLog() {
    return log;
  }

  /** Like {@link #state}, from memory. The list of the backup's segments may have changed since. */
  public PartitionState cachedState() {
    return requireNonNull(sized.get());
  }

  /** This replica's rows. Reading them blocks on disk I/O. */
  public LogReader rows() {
    return reader;
  }

  Replica replica() {
    return replica;
  }

  void appended(List<byte[]> rows) {
    tail.appended(rows);
  }

  void compacted() {
    tail.clear();
  }

  void close() {
    highWatermark.close();
    tail.clear();
  }
}
