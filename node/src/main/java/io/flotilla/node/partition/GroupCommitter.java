package io.flotilla.node.partition;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.node.metrics.TrafficMeters;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import io.flotilla.node.raft.group.ProposalException;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.Compact;
import io.flotilla.proto.state.v1.Drop;
import io.flotilla.proto.state.v1.GroupCommand;
import io.flotilla.proto.state.v1.GroupOutcome;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.Trim;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Group commit, which has nothing to do with consumer groups: merges batches of many producers,
 * trims, steps of compaction and offset commits into few large Raft entries. An idle Raft group
 * proposes the first batch at once. Later batches wait here until no entry is in flight, or until
 * they fill a large entry and fewer than {@code entriesInFlightMax} are in flight. Thread-safe; a
 * partition's batches keep their order of arrival. Bounded by its callers' in-flight bytes.
 *
 * <p>Each partition has a queue, and entries take from the queues in turns, as many bytes from each
 * (deficit round robin). So a busy partition does not hold up the others of its group.
 */
final class GroupCommitter {

  /** Entries of one Raft group that are proposed and not yet applied. */
  static final int ENTRIES_IN_FLIGHT_MAX = 4;

  /** Minimum size of an entry while others are in flight; smaller ones wait for more batches. */
  static final int ENTRY_BYTES_MIN = 512 << 10;

  /**
   * Maximum size of an entry while several topics share the group: the next batch of a quiet one
   * waits for those that are in flight.
   */
  static final int SHARED_ENTRY_BYTES_MAX = 256 << 10;

  /** Bytes that a partition may put into entries at its turn. */
  private static final int TURN_BYTES = 64 << 10;

  /** Bytes around a command in an entry, and of waiting for it. */
  private static final int COMMAND_OVERHEAD = 64;

  /** Dropping a partition takes as long as applying a batch of so many bytes, about. */
  private static final int DROP_BYTES = 8 << 10;

  private record Pending(PartitionCommand command, CompletableFuture<AppendOutcome> future) {
    /** Of the entry, and what applying it reads: the whole group waits for a step of compaction. */
    long bytes() {
      return (long) command.getSerializedSize()
          + COMMAND_OVERHEAD
          + command.getCompact().getBytesMax()
          + (command.hasDrop() ? DROP_BYTES : 0);
    }
  }

  /** What a partition has waiting, and how many bytes of it may go at its turn. */
  private static final class Turn {
    final long partition;
    final ArrayDeque<Pending> queue = new ArrayDeque<>();
    long bytes = TURN_BYTES;

    Turn(long partition) {
      this.partition = partition;
    }
  }

  /** What one entry carries: batches, and who waits for it to be committed. */
  private record Entry(List<Pending> batches, List<CompletableFuture<Void>> barriers) {
    static final Entry NONE = new Entry(List.of(), List.of());

    boolean isEmpty() {
      return batches.isEmpty() && barriers.isEmpty();
    }

    void fail(Throwable fault) {
      batches.forEach(p -> p.future.completeExceptionally(fault));
      barriers.forEach(b -> b.completeExceptionally(fault));
    }
  }

  private final Function<ByteString, CompletableFuture<ByteString>> log;
  private final Time time;
  private final Executor pumps;
  private final int entryBytesMax;
  private final int entriesInFlightMax;
  private final Supplier<@Nullable FlotillaException> refusal;
  private final TrafficMeters traffic;

  private final Map<Long, Turn> queues = new HashMap<>(); // guarded by this; none is empty
  private final ArrayDeque<Turn> turns = new ArrayDeque<>(); // guarded by this; the same
  private List<CompletableFuture<Void>> barriers = new ArrayList<>(); // guarded by this
  private long queuedBytes; // guarded by this
  private int inFlight; // guarded by this
  private boolean pumping; // guarded by this
  private volatile boolean shared;

  /**
   * @param log proposes an entry to the Raft group; completes when it is applied
   * @param time the leader's, stamped into each entry
   * @param refusal why nothing may be appended now; null when it may
   * @param pumps runs the next proposal after one has come back, since that thread must not be held
   */
  GroupCommitter(
      Function<ByteString, CompletableFuture<ByteString>> log,
      Time time,
      Executor pumps,
      int entryBytesMax,
      int entriesInFlightMax,
      Supplier<@Nullable FlotillaException> refusal,
      TrafficMeters traffic) {
    this.log = log;
    this.time = time;
    this.pumps = pumps;
    this.entryBytesMax = entryBytesMax;
    this.entriesInFlightMax = entriesInFlightMax;
    this.refusal = refusal;
    this.traffic = traffic;
  }

  /** Whether the group carries several topics now. */
  void shared(boolean byTopics) {
    shared = byTopics;
  }

  /** Completes with the outcome, on the thread that applies, or fails with a FlotillaException. */
  CompletableFuture<AppendOutcome> append(PartitionId partition, AppendBatch batch) {
    FlotillaException refused = refusal.get();
    if (refused != null) {
      return CompletableFuture.failedFuture(refused);
    }
    return submit(
        PartitionCommand.newBuilder().setPartitionId(partition.toLong()).setAppend(batch).build());
  }

  /** The same, of a trim. */
  CompletableFuture<AppendOutcome> trim(PartitionId partition, Trim trim) {
    return submit(
        PartitionCommand.newBuilder().setPartitionId(partition.toLong()).setTrim(trim).build());
  }

  /** The same, of a step of compaction. */
  CompletableFuture<AppendOutcome> compact(PartitionId partition, Compact step) {
    return submit(
        PartitionCommand.newBuilder().setPartitionId(partition.toLong()).setCompact(step).build());
  }

  /** The same, of something about a committed offset; also while a disk is full. */
  CompletableFuture<AppendOutcome> offsetCommand(PartitionId partition, OffsetCommand command) {
    return submit(
        PartitionCommand.newBuilder()
            .setPartitionId(partition.toLong())
            .setCommittedOffset(command)
            .build());
  }

  /** The same, of the end of a partition. */
  CompletableFuture<AppendOutcome> drop(PartitionId partition) {
    return submit(
        PartitionCommand.newBuilder()
            .setPartitionId(partition.toLong())
            .setDrop(Drop.getDefaultInstance())
            .build());
  }

  private CompletableFuture<AppendOutcome> submit(PartitionCommand wanted) {
    Pending pending = new Pending(wanted, new CompletableFuture<>());
    synchronized (this) { // guards queues, turns and queuedBytes
      Turn turn = queues.get(wanted.getPartitionId());
      if (turn == null) {
        turn = new Turn(wanted.getPartitionId());
        queues.put(turn.partition, turn);
        turns.add(turn);
      }
      turn.queue.add(pending);
      queuedBytes += pending.bytes();
    }
    pump();
    return pending.future;
  }

  /**
   * Completes when an entry that was proposed after the call has been committed and applied here:
   * this replica still led then, and holds all that was acknowledged before the call. Concurrent
   * callers share an entry.
   */
  CompletableFuture<Void> barrier() {
    CompletableFuture<Void> barrier = new CompletableFuture<>();
    synchronized (this) { // guards barriers
      barriers.add(barrier);
    }
    pump();
    return barrier;
  }

  /** Proposes as long as something is worth it; one thread at a time, so order is kept. */
  private void pump() {
    synchronized (this) { // guards pumping
      if (pumping) {
        return;
      }
      pumping = true;
    }
    Entry entry = next();
    while (!entry.isEmpty()) {
      propose(entry);
      entry = next();
    }
  }

  /** The next entry; an empty one ends the pumping. */
  private synchronized Entry next() { // guards turns, barriers, queuedBytes, inFlight, pumping
    int bytesMax = shared ? Math.min(SHARED_ENTRY_BYTES_MAX, entryBytesMax) : entryBytesMax;
    boolean worthwhile =
        inFlight == 0
            || (inFlight < entriesInFlightMax
                && queuedBytes >= Math.min(ENTRY_BYTES_MIN, bytesMax));
    if ((turns.isEmpty() && barriers.isEmpty()) || !worthwhile) {
      pumping = false;
      return Entry.NONE;
    }
    List<Pending> entry = take(bytesMax);
    inFlight++;
    List<CompletableFuture<Void>> waiting = barriers;
    barriers = new ArrayList<>();
    return new Entry(entry, waiting);
  }

  /** From the queues in turns, until the next batch does not fit any more; at least one. */
  private synchronized List<Pending> take(int bytesMax) { // guards queues, turns, queuedBytes
    List<Pending> entry = new ArrayList<>();
    long left = bytesMax;
    while (!turns.isEmpty()) {
      Turn turn = turns.remove();
      Pending first = turn.queue.element();
      if (turn.bytes < first.bytes()) {
        turn.bytes += TURN_BYTES;
        turns.addLast(turn);
      } else if (!entry.isEmpty() && first.bytes() > left) {
        turns.addFirst(turn);
        break;
      } else {
        entry.add(turn.queue.remove());
        left -= first.bytes();
        turn.bytes -= first.bytes();
        queuedBytes -= first.bytes();
        if (turn.queue.isEmpty()) {
          queues.remove(turn.partition);
        } else {
          turns.addFirst(turn);
        }
      }
    }
    return entry;
  }

  private void propose(Entry entry) {
    GroupCommand.Builder command = GroupCommand.newBuilder().setTimeUnixMs(time.unixMs());
    if (!entry.batches.isEmpty()) {
      traffic.proposed(entry.batches.size());
    }
    for (Pending p : entry.batches) {
      command.addCommands(p.command);
    }
    CompletableFuture<ByteString> applied;
    try {
      applied = log.apply(command.build().toByteString());
    } catch (RuntimeException e) { // Or all others of the group would wait for ever.
      applied = CompletableFuture.failedFuture(e);
    }
    var unused = applied.whenComplete((outcome, fault) -> answered(entry, outcome, fault));
  }

  private void answered(Entry entry, @Nullable ByteString bytes, @Nullable Throwable fault) {
    boolean more;
    synchronized (this) { // guards inFlight
      inFlight--;
      more = !turns.isEmpty() || !barriers.isEmpty();
    }
    if (more) {
      pumps.execute(this::pump);
    }
    if (fault != null || bytes == null) {
      entry.fail(ProposalException.refusal(fault));
      return;
    }
    try {
      GroupOutcome outcome = GroupOutcome.parseFrom(bytes);
      for (int i = 0; i < entry.batches.size(); i++) {
        entry.batches.get(i).future.complete(outcome.getOutcomes(i));
      }
      entry.barriers.forEach(barrier -> barrier.complete(null));
    } catch (InvalidProtocolBufferException e) {
      entry.fail(e);
    }
  }
}
