package io.flotilla.node.partition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.core.machine.CommandKind;
import io.flotilla.node.core.machine.CommandPieces;
import io.flotilla.node.metrics.TrafficMeters;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import io.flotilla.node.raft.group.ProposalException;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.RaftGroupCommand;
import io.flotilla.proto.state.v1.RaftGroupOutcome;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Group commit (unrelated to consumer groups): merges the batches of many producers, trims,
 * compaction steps, offset commits and coordinators' commands into a few large Raft entries. An
 * idle Raft group proposes the batches of a request immediately. Later batches wait until no entry
 * is in flight. They are proposed earlier if they fill a large entry and fewer than {@code
 * entriesInFlightMax} are in flight. {@link CommitDelay} delays small entries on a busy machine,
 * and pipelines them between distant nodes. Thread-safe; a partition's batches keep their order of
 * arrival. The callers' limits on in-flight bytes bound the queues.
 *
 * <p>Each partition has a queue. Entries are filled from the queues in turn, with an equal share of
 * bytes for each (deficit round robin). So a busy partition does not starve the others in its
 * group.
 */
final class GroupCommitter {

  /** A large entry waits while this many of its Raft group are proposed and not yet applied. */
  static final int ENTRIES_IN_FLIGHT_MAX = 4;

  /** Minimum size of an entry while others are in flight; smaller ones wait for more batches. */
  static final int ENTRY_BYTES_MIN = 512 << 10;

  /**
   * Maximum size of an entry while several topics share the group. It is small because the next
   * batch of a quiet topic has to wait for the entries in flight.
   */
  static final int SHARED_ENTRY_BYTES_MAX = 256 << 10;

  /** That limit applies only if two topics have had commands within this time. */
  static final long CONTENDED_NANOS = TimeUnit.MINUTES.toNanos(1);

  /**
   * One batch can make any entry large. Ratis rejects proposals if too many bytes are in flight.
   */
  private static final long PIPELINED_BYTES_MAX =
      (long) CommitDelay.PIPELINED_MAX * ENTRY_BYTES_MIN;

  /** A piece of a large command fits into an entry that topics share. */
  private static final int PIECE_BYTES = SHARED_ENTRY_BYTES_MAX - (1 << 10);

  /** Bytes that a partition may add to entries in each turn. */
  private static final int TURN_BYTES = 64 << 10;

  private static final int OWN_TIMES_LEVEL = 4;

  /** Overhead of a command in bytes: its framing in the entry, and its memory while queued. */
  private static final int COMMAND_OVERHEAD = 64;

  /**
   * @param bytes the cost: the command's size in the entry, and the work of applying it
   */
  private record Pending(
      PartitionCommand command, long bytes, CompletableFuture<AppendOutcome> future) {}

  /** A partition's queue, and the bytes that it may still send in its turn (its deficit). */
  private static final class Turn {
    final long partition;
    final ArrayDeque<Pending> queue = new ArrayDeque<>();
    long bytes = TURN_BYTES;

    Turn(long partition) {
      this.partition = partition;
    }
  }

  /** The batches of one Raft entry, and the barriers that wait for the entry's commit. */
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

  /** Runs a task later, on a thread that may block. */
  interface Timer {
    void after(long nanos, Runnable task);
  }

  private final Function<ByteString, CompletableFuture<ByteString>> log;
  private final Time time;
  private final CommitDelay delay;
  private final Timer timer;
  private final int entryBytesMax;
  private final int entriesInFlightMax;

  private final TrafficMeters traffic;
  private final IntSupplier featureLevel;

  /** See {@link io.flotilla.node.core.log.Histories}. */
  private volatile long history = newHistory();

  @GuardedBy("this")
  private final Map<Long, Turn> queues = new HashMap<>(); // no empty queue

  @GuardedBy("this")
  private final ArrayDeque<Turn> turns = new ArrayDeque<>(); // the same queues

  @GuardedBy("this")
  private List<CompletableFuture<Void>> barriers = new ArrayList<>();

  @GuardedBy("this")
  private long queuedBytes;

  @GuardedBy("this")
  private int inFlight;

  @GuardedBy("this")
  private long inFlightBytes;

  @GuardedBy("this")
  private boolean pumping;

  /** Small entries wait until this time, by {@link Time#nanos}. */
  @GuardedBy("this")
  private long delayEndNanos;

  /** Whether a timer will call {@link #pump}. */
  @GuardedBy("this")
  private boolean timerSet;

  @GuardedBy("this")
  private long lastProposalNanos;

  @GuardedBy("this")
  private int lastTopicId;

  @GuardedBy("this")
  private long contendedUntilNanos;

  private volatile boolean shared;

  /**
   * @param log proposes an entry to the Raft group; completes when it is applied
   * @param time the leader's clock, which timestamps each entry
   * @param timer also runs the next proposal after one has completed, because the completing thread
   *     must not be blocked
   */
  GroupCommitter(
      Function<ByteString, CompletableFuture<ByteString>> log,
      Time time,
      CommitDelay delay,
      Timer timer,
      int entryBytesMax,
      int entriesInFlightMax,
      TrafficMeters traffic,
      IntSupplier featureLevel) {
    this.log = log;
    this.time = time;
    this.delay = delay;
    this.delayEndNanos = time.nanos();
    this.contendedUntilNanos = time.nanos();

    this.timer = timer;
    this.entryBytesMax = entryBytesMax;
    this.entriesInFlightMax = entriesInFlightMax;

    this.traffic = traffic;
    this.featureLevel = featureLevel;
  }

  /** Sets whether the Raft group currently carries several topics. */
  void shared(boolean byTopics) {
    shared = byTopics;
  }

  /**
   * Queues a command. Completes with the outcome on the apply thread, or fails with a
   * FlotillaException.
   *
   * @param closed returns an error if the topic is closed. It is asked under the queue's lock, so
   *     that no batch follows the last backup before a deletion
   */
  CompletableFuture<AppendOutcome> submit(
      PartitionCommand wanted, Supplier<@Nullable FlotillaException> closed) {
    int bytes = wanted.getSerializedSize() + COMMAND_OVERHEAD;
    if (bytes <= entryBytesMax) {
      return enqueue(wanted, List.of(pending(wanted)), closed);
    }
    if (!CommandPieces.maySplit(wanted)) { // Its entry would fail, and with it others' barriers.
      return CompletableFuture.failedFuture(ProposalException.tooLarge(bytes, entryBytesMax));
    }
    long id = ThreadLocalRandom.current().nextLong();
    var pieces = CommandPieces.split(wanted, Math.min(PIECE_BYTES, entryBytesMax / 2), id);
    return enqueue(wanted, pieces.stream().map(GroupCommitter::pending).toList(), closed)
        .thenApply(outcome -> {
          if (outcome.getError() == CommandPieces.INCOMPLETE) {
            throw FlotillaException.notLeader("the leader changed during a large batch", null);
          }
          return outcome;
        });
  }

  private static Pending pending(PartitionCommand command) {
    long bytes =
        CommandKind.of(command).applyBytes() + command.getSerializedSize() + COMMAND_OVERHEAD;
    return new Pending(command, bytes, new CompletableFuture<>());
  }

  /** Queues a command or its pieces, with nothing between them. The last has the outcome. */
  private CompletableFuture<AppendOutcome> enqueue(
      PartitionCommand wanted, List<Pending> parts, Supplier<@Nullable FlotillaException> closed) {
    synchronized (this) {
      FlotillaException refused = closed.get();
      if (refused != null) {
        return CompletableFuture.failedFuture(refused);
      }
      noteTopic(PartitionId.of(wanted.getPartitionId()).topicId());
      beginDelay(CommandKind.of(wanted).limit() != CommandKind.Limit.NONE);
      Turn turn = queues.get(wanted.getPartitionId());
      if (turn == null) {
        turn = new Turn(wanted.getPartitionId());
        queues.put(turn.partition, turn);
        turns.add(turn);
      }
      for (Pending part : parts) {
        turn.queue.add(part);
        queuedBytes += part.bytes();
      }
    }
    Budget.afterTask(this::pump); // The request may have more batches for this group.

    return parts.get(parts.size() - 1).future;
  }

  /**
   * A read barrier. Completes when an entry proposed after this call has been committed and applied
   * here. That proves that this replica was still the leader, and has all writes acknowledged
   * before the call. Concurrent callers share an entry.
   */
  CompletableFuture<Void> barrier() {
    CompletableFuture<Void> barrier = new CompletableFuture<>();
    synchronized (this) {
      beginDelay(false);
      barriers.add(barrier);
    }
    Budget.afterTask(this::pump);
    return barrier;
  }

  /** A barrier that also waits for the commands in a partition's queue, whatever their outcome. */
  CompletableFuture<Void> barrierBehind(long partition) {
    CompletableFuture<AppendOutcome> last;
    synchronized (this) {
      Turn turn = queues.get(partition);
      last = turn == null ? null : turn.queue.getLast().future;
    }
    return last == null
        ? barrier()
        : last.exceptionally(_ -> null)
            .thenComposeAsync(_ -> barrier(), task -> timer.after(0, task));
  }

  private synchronized boolean isEmpty() {
    return turns.isEmpty() && barriers.isEmpty();
  }

  /**
   * The first command of an entry decides how long it waits.
   *
   * @param mayWait false for barriers and background work: they are few, but come in long chains
   */
  private synchronized void beginDelay(boolean mayWait) {
    if (!mayWait) {
      delayEndNanos = time.nanos();
    } else if (isEmpty()) {
      delayEndNanos = delay.nextTick();
    }
  }

  private synchronized void noteTopic(int topicId) {
    if (lastTopicId != 0 && topicId != lastTopicId) {
      contendedUntilNanos = time.nanos() + CONTENDED_NANOS;
    }
    lastTopicId = topicId;
  }

  /** Proposes entries while any are ready. Only one thread does so at a time, to keep the order. */
  private void pump() {
    synchronized (this) {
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

  /** Returns the next entry to propose. An empty one ends the loop in {@link #pump}. */
  private synchronized Entry next() {
    boolean contended = shared && time.nanos() - contendedUntilNanos < 0;
    int bytesMax = contended ? Math.min(SHARED_ENTRY_BYTES_MAX, entryBytesMax) : entryBytesMax;
    if (isEmpty() || !isDue(bytesMax)) {
      pumping = false;
      return Entry.NONE;
    }
    List<Pending> entry = take(bytesMax);
    inFlight++;
    inFlightBytes += entry.stream().mapToLong(Pending::bytes).sum();
    lastProposalNanos = time.nanos();
    List<CompletableFuture<Void>> waiting = barriers;
    barriers = new ArrayList<>();
    return new Entry(entry, waiting);
  }

  /** Whether to propose now. If not, a timer or the end of an entry in flight asks again. */
  private synchronized boolean isDue(int bytesMax) {
    if (queuedBytes >= Math.min(ENTRY_BYTES_MIN, bytesMax) && inFlight < entriesInFlightMax) {
      return true;
    }
    if (Math.min(queuedBytes, bytesMax) >= ENTRY_BYTES_MIN) {
      return false;
    }
    long now = time.nanos();
    long waitNanos = queuedBytes < CommitDelay.BYTES_MAX ? delayEndNanos - now : 0;
    if (inFlight > 0) {
      long gapNanos = delay.pipeliningGapNanos();
      if (gapNanos == 0
          || inFlight >= CommitDelay.PIPELINED_MAX
          || (inFlight >= entriesInFlightMax && inFlightBytes >= PIPELINED_BYTES_MAX)) {
        return false;
      }
      waitNanos = Math.max(waitNanos, lastProposalNanos + gapNanos - now);
    }
    if (waitNanos > 0 && !timerSet) {
      timerSet = true;
      timer.after(waitNanos, this::timerEnded);
    }
    return waitNanos <= 0;
  }

  private void timerEnded() {
    synchronized (this) {
      timerSet = false;
    }
    pump();
  }

  /** Takes batches from the queues in turn until the next does not fit. The first always fits. */
  private synchronized List<Pending> take(int bytesMax) {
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

  /** Gives later entries another history. */
  void renewHistory() {
    history = newHistory();
  }

  /** JSON numbers hold 53 bits exactly. */
  private static long newHistory() {
    return new SecureRandom().nextLong(1L << 52, 1L << 53);
  }

  private void propose(Entry entry) {
    RaftGroupCommand.Builder command =
        RaftGroupCommand.newBuilder().setTimeUnixMs(time.unixMs()).setHistory(history);
    command.setOwnTimes(featureLevel.getAsInt() >= OWN_TIMES_LEVEL);
    if (!entry.batches.isEmpty()) {
      traffic.proposed(entry.batches.size());
    }
    for (Pending p : entry.batches) {
      command.addCommands(p.command);
    }
    long proposedNanos = time.nanos();
    CompletableFuture<ByteString> applied;
    try {
      applied = log.apply(command.build().toByteString());
    } catch (RuntimeException e) { // Otherwise the group's other callers would wait forever.
      applied = CompletableFuture.failedFuture(e);
    }
    var unused =
        applied.whenComplete((outcome, fault) -> answered(entry, proposedNanos, outcome, fault));
  }

  private void answered(
      Entry entry, long proposedNanos, @Nullable ByteString bytes, @Nullable Throwable fault) {
    long now = time.nanos();
    int siblings = entry.batches.stream().mapToInt(one -> CommitDelay.siblings(one.command)).sum();
    long entryBytes = entry.batches.stream().mapToLong(Pending::bytes).sum();
    boolean more;
    synchronized (this) {
      inFlight--;
      inFlightBytes -= entryBytes;
      more = !isEmpty();
    }
    if (fault == null) {
      delay.applied(entryBytes < CommitDelay.BYTES_MAX ? siblings : 0, now - proposedNanos);
    }
    if (more) {
      timer.after(0, this::pump);
    }
    if (fault != null || bytes == null) {
      entry.fail(ProposalException.rejection(fault));
      return;
    }
    try {
      RaftGroupOutcome outcome = RaftGroupOutcome.parseFrom(bytes);
      for (int i = 0; i < entry.batches.size(); i++) {
        entry.batches.get(i).future.complete(outcome.getOutcomes(i));
      }
      entry.barriers.forEach(barrier -> barrier.complete(null));
    } catch (InvalidProtocolBufferException e) {
      entry.fail(e);
    }
  }
}
