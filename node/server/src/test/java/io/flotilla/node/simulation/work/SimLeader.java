package io.flotilla.node.simulation.work;

import com.google.protobuf.ByteString;
import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.offsets.OffsetRows;
import io.flotilla.node.core.work.WorkRows;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.queue.Receipt;
import io.flotilla.node.queue.WorkDispatcher;
import io.flotilla.node.queue.WorkLog;
import io.flotilla.node.queue.WorkLog.Result;
import io.flotilla.node.simulation.work.World.Fault;
import io.flotilla.node.store.Snapshot;
import io.flotilla.node.store.View;
import io.flotilla.proto.internal.v1.WatchJobsResponse;
import io.flotilla.proto.state.v1.EventAttempts;
import io.flotilla.proto.state.v1.Lease;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.WorkCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One leadership of a partition. It runs dispatchers as RunningDispatcher does. One thread. */
final class SimLeader {

  private final World world;
  private final SimPartition partition;

  /** Monotonic clocks have any origin. */
  private final long clockMs;

  private @Nullable Snapshot staleRows;
  private @Nullable Running running;
  private boolean stopped;
  private Map<Lease, Long> leftMs = Map.of();

  SimLeader(World world, SimPartition partition) {
    this.world = world;
    this.partition = partition;
    this.clockMs = world.random.nextInt();
  }

  /** Returns false if this leader cannot serve the watch. */
  boolean watch(Consumer<WatchJobsResponse> watcher, long generation) {
    return !stopped
        && (staleRows != null || partition.claim(generation))
        && request(dispatcher -> dispatcher.watch(watcher));
  }

  /** Returns false if this leader has stopped. */
  boolean request(Consumer<WorkDispatcher> request) {
    if (!stopped) {
      running = running == null ? new Running() : running;
      request.accept(running.dispatcher);
      running.stepSoon();
    }
    return !stopped;
  }

  private ByteString secret() {
    byte[] secret = new byte[Receipt.KEY_BYTES];
    if (world.mutant != Mutant.RECEIPTS_OUTLAST_A_RESET) {
      world.random.nextBytes(secret);
    }
    return ByteString.copyFrom(secret);
  }

  void appended() {
    if (running != null) {
      running.wakeForEvents();
    }
  }

  /** An operator's command was applied. */
  void wake() {
    if (running != null) {
      running.stepSoon();
    }
  }

  void depose() {
    staleRows = partition.store().snapshot();
    world.after(world.random.nextInt(1_500), this::stop);
  }

  void stop() {
    stopped = true;
    if (running != null) {
      running.discard();
    }
    if (staleRows != null) {
      staleRows.close();
    }
  }

  /** A dispatcher, and what it reads. */
  final class Running implements WorkLog {
    private final WorkDispatcher dispatcher =
        new WorkDispatcher(partition.id, this, BatchLimits.defaults(), secret(), () -> leftMs);
    private final int readBytes = 1 << world.random.nextInt(14);
    private long alarmMs = Long.MAX_VALUE;
    private long awaitedOffset = -1;
    private long noMemoryUntilMs;
    private boolean stepDue;
    private boolean proposing;
    private long frozeMs; // 0 = not since the last step

    private boolean ended;

    private void stepSoon() {
      if (!stepDue && !proposing) {
        stepDue = true;
        world.after(0, this::step);
      }
    }

    private void step() {
      stepDue = false;
      if (ended) {
        return;
      }
      if (frozeMs == 0 && world.strikes(Fault.FREEZE, 300)) {
        frozeMs = world.nowMs;
        stepDue = true;
        world.after(25_000, this::step);
        return;
      }
      partition.steps++;
      if (world.strikes(Fault.MEMORY, 60)) {
        noMemoryUntilMs = world.nowMs + world.random.nextInt(1_000);
      }
      WorkCommand command;
      try {
        long lagMs = world.nowMs / 100 % 3 == 2 ? 150 : 0; // Reports of the time are slow.
        command = dispatcher.step(world.nowMs + clockMs, world.nowMs - lagMs, lagMs, true);
      } catch (FlotillaException changed) {
        Invariant.COMMANDS_FIT.require(
            changed.reason() == ErrorReason.ERROR_REASON_LEADER_UNKNOWN, "a step fails", changed);
        discard();
        return;
      }
      if (command != null && frozeMs > 0) {
        command.getFailedList().forEach(this::checkAfterFreeze);
      }
      frozeMs = 0;
      if (command != null) {
        propose(mutated(command.toBuilder()));
      } else if (!dispatcher.hasCallers() && !dispatcher.hasLeases()) {
        discard();
      } else {
        boolean polls = world.mutant == Mutant.DISPATCHER_POLLS;
        wakeAt(polls ? world.nowMs + 100 : dispatcher.wakeMs() - clockMs);
        awaitedOffset = awaitedOffset < 0 ? dispatcher.awaitedOffset() : awaitedOffset;
        wakeForEvents();
      }
    }

    private void checkAfterFreeze(EventAttempts failed) {
      Ledger.Entry event = partition.ledger.at(failed.getOffset());
      Ledger.Grant grant = event.grants.get(failed.getAttempts().getExpired().getNumber());
      Invariant.LEASES_HOLD.require(
          staleRows != null || grant == null || grant.safeUntilMs <= frozeMs + 2_000,
          "its time has run while the leader was frozen",
          event);
    }

    private WorkCommand mutated(WorkCommand.Builder command) {
      switch (world.mutant) {
        case LATE_ACK_SETTLES_AT_ONCE -> command.addAllAcked(command.getDoneList()).clearDone();
        case LATE_ACK_IS_FORGOTTEN -> command.clearDone();
        case LEASES_AN_EVENT_TWICE -> command.addAllLeases(List.copyOf(command.getLeasesList()));
        case EVERY_LOST_LEASE_IS_A_FAILURE -> {
          for (var failed : command.getFailedBuilderList()) {
            failed.getAttemptsBuilder().setFailures(failed.getAttempts().getExpiries());
          }
        }
        case null, default -> {}
      }
      return command.build();
    }

    private void wakeAt(long ms) {
      if (ms < alarmMs) {
        alarmMs = ms;
        world.after(
            ms - world.nowMs,
            () -> {
              if (alarmMs == ms) {
                alarmMs = Long.MAX_VALUE;
                stepSoon();
              }
            });
      }
    }

    private void wakeForEvents() {
      if (awaitedOffset >= 0 && end() > awaitedOffset) {
        awaitedOffset = -1;
        stepSoon();
      }
    }

    /** A command without an outcome may be applied at any later time, or never. */
    private void propose(WorkCommand command) {
      partition.proposals++;
      proposing = true;
      long builtMs = world.nowMs;
      if (staleRows != null || world.strikes(Fault.PROPOSAL, 30)) {
        if (world.mutant == Mutant.RESPONDS_BEFORE_THE_COMMIT) {
          dispatcher.applied(OffsetState.getDefaultInstance());
        }
        world.after(world.random.nextInt(50), this::discard);
        if (world.oneIn(2)) {
          world.after(world.random.nextInt(100), () -> partition.apply(command, builtMs));
        }
        return;
      }
      world.after(
          world.delayMs(),
          () -> {
            OffsetState after = partition.apply(command, builtMs);
            world.after(world.delayMs(), () -> proposed(after));
          });
    }

    private void proposed(@Nullable OffsetState after) {
      if (after == null) {
        discard();
      } else if (!ended) {
        proposing = false;
        dispatcher.applied(after);
        stepSoon();
      }
    }

    private void discard() {
      if (!ended) {
        ended = true;
        running = null;
        leftMs = dispatcher.leasesLeftMs();
        world.trace(partition.id, "loses its dispatcher");
        dispatcher.close(FlotillaException.notLeader("it was discarded", null));
      }
    }

    private View view() {
      return staleRows == null ? partition.store() : staleRows;
    }

    @Override
    public PartitionState state() {
      return new LogReader(view(), partition.id).state();
    }

    @Override
    public long end() {
      return state().getNextOffset();
    }

    @Override
    public void ended(Result result, long ms) {}

    @Override
    public int recoveries() {
      return 0;
    }

    @Override
    public @Nullable OffsetState row() {
      return OffsetRows.read(view(), partition.id, World.GROUP);
    }

    @Override
    public WorkRows rows() {
      return new WorkRows(view(), partition.id, World.GROUP);
    }

    /** The apply thread does not wait for a step, so the log may change during one. */
    @Override
    public @Nullable Batches read(long offset) {
      if (world.strikes(Fault.TRIM, 200)) {
        partition.trim();
      } else if (world.strikes(Fault.COMPACT, 200)) {
        partition.compact();
      } else if (world.strikes(Fault.READ, 30)) {
        if (world.mutant == Mutant.FAILED_READ_COUNTS_AS_A_GAP) {
          return new Batches(List.of(), end());
        }
        throw new FlotillaException(ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE, "no response");
      } else if (world.strikes(Fault.READ, 10)) {
        world.after(
            world.random.nextInt(100),
            () -> {
              dispatcher.loaded();
              stepSoon();
            });
        return null;
      }
      long start = state().getLogStartOffset();
      if (offset < start) {
        throw FlotillaException.outOfRange(offset, start, end());
      }
      List<StoredBatch> list = new LogReader(view(), partition.id).read(offset, end(), readBytes);
      return new Batches(
          list, list.isEmpty() ? end() : BatchOffsets.next(list.get(list.size() - 1)));
    }

    @Override
    public boolean hasCapacityForKeys(long bytes) {
      return bytes == 0 || world.nowMs >= noMemoryUntilMs;
    }

    @Override
    public boolean hasCapacityForEvents(long bytes) {
      return hasCapacityForKeys(bytes);
    }

    @Override
    public void requireCapacityForKeys(long bytes) {}
  }
}
