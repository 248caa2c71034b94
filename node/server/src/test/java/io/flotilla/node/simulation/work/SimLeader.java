package io.flotilla.node.simulation.work;

import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.offsets.OffsetRows;
import io.flotilla.node.core.work.WorkRows;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.queue.WorkDispatcher;
import io.flotilla.node.queue.WorkLog;
import io.flotilla.node.simulation.work.World.Fault;
import io.flotilla.node.store.Snapshot;
import io.flotilla.node.store.View;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseEventsResponse;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.WorkCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Failure;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One leadership of a partition. It runs dispatchers as RunningDispatcher does. One thread. */
final class SimLeader {
  private static final Failure NOT_LEADER =
      Failure.newBuilder().setReason(ErrorReason.ERROR_REASON_NOT_LEADER).build();

  private final World world;
  private final SimPartition partition;

  /** Monotonic clocks have any origin. */
  private final long clockMs;

  private @Nullable Snapshot staleRows;
  private @Nullable Running running;
  private boolean stopped;

  SimLeader(World world, SimPartition partition) {
    this.world = world;
    this.partition = partition;
    this.clockMs = world.random.nextInt();
  }

  /** Returns the dispatcher of a new attachment; null if that has failed. */
  @Nullable Running attach(Consumer<LeaseEventsResponse> link, LeaseEventsRequest request) {
    if (stopped || (staleRows == null && !partition.claim(request.getAttach()))) {
      link.accept(LeaseEventsResponse.newBuilder().setFailure(NOT_LEADER).build());
      return null;
    }
    running = running == null ? new Running() : running;
    return running;
  }

  void appended() {
    if (running != null) {
      running.wakeForEvents();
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
        new WorkDispatcher(partition.id.partition(), this, BatchLimits.defaults());
    private final int readBytes = 1 << world.random.nextInt(14);
    private long alarmMs = Long.MAX_VALUE;
    private long awaitedOffset = -1;
    private long noMemoryUntilMs;
    private boolean stepDue;
    private boolean proposing;
    private boolean asking;
    private boolean ended;

    void receive(Consumer<LeaseEventsResponse> link, LeaseEventsRequest request) {
      if (!ended) {
        dispatcher.receive(link, request);
        stepSoon();
      }
    }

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
      partition.steps++;
      if (world.strikes(Fault.MEMORY, 60)) {
        noMemoryUntilMs = world.nowMs + world.random.nextInt(1_000);
      }
      WorkCommand command;
      try {
        long lagMs = world.nowMs / 100 % 3 == 2 ? 150 : 0; // Reports of the time are slow.
        command = dispatcher.step(world.nowMs + clockMs, world.nowMs - lagMs, lagMs);
      } catch (FlotillaException changed) {
        Invariant.COMMANDS_FIT.require(
            changed.reason() == ErrorReason.ERROR_REASON_LEADER_UNKNOWN, "a step fails", changed);
        discard();
        return;
      }
      askForMembers();
      if (command != null) {
        propose(mutated(command.toBuilder()));
      } else if (dispatcher.isIdle()) {
        discard();
      } else {
        boolean polls = world.mutant == Mutant.DISPATCHER_POLLS;
        wakeAt(polls ? world.nowMs + 100 : dispatcher.wakeMs() - clockMs);
        awaitedOffset = awaitedOffset < 0 ? dispatcher.awaitedOffset() : awaitedOffset;
        wakeForEvents();
      }
    }

    private WorkCommand mutated(WorkCommand.Builder command) {
      if (world.mutant == Mutant.LEASES_AN_EVENT_TWICE) {
        command.addAllLeases(List.copyOf(command.getLeasesList()));
      } else if (world.mutant == Mutant.EVERY_LOST_LEASE_IS_A_FAILURE) {
        for (var failed : command.getFailedBuilderList()) {
          failed.getAttemptsBuilder().setFailures(failed.getAttempts().getLosses());
        }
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

    private void askForMembers() {
      List<Long> absent = asking ? List.of() : dispatcher.absentMembers();
      if (absent.isEmpty()) {
        return;
      }
      asking = true;
      List<Long> gone = absent.stream().filter(one -> !world.members.contains(one)).toList();
      long answerMs = world.delayMs();
      if (!gone.isEmpty()) {
        world.after(
            answerMs,
            () -> {
              dispatcher.gone(gone);
              stepSoon();
            });
      }
      world.after(
          answerMs + 200,
          () -> {
            asking = false;
            stepSoon();
          });
    }

    private void discard() {
      if (!ended) {
        ended = true;
        running = null;
        world.trace(partition.id, "loses its dispatcher");
        dispatcher.close(NOT_LEADER);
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
  }
}
