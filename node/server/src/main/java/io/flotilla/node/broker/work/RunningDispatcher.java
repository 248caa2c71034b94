package io.flotilla.node.broker.work;

import static java.util.Objects.requireNonNull;

import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.CallThreads;
import io.flotilla.node.broker.stream.CallThreads.Alarm;
import io.flotilla.node.broker.stream.SerialExecutor;
import io.flotilla.node.budget.Account;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Owners;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.queue.WorkDispatcher;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseEventsResponse;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.Lease;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.WorkCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link WorkDispatcher} on the call threads: proposes its commands, keeps its timers, and
 * asks the coordinator about absent workers. It ends at the first failure, or when it is idle.
 * Thread-safe; its work runs on its own serial executor.
 */
final class RunningDispatcher {
  private static final Logger LOG = LoggerFactory.getLogger(RunningDispatcher.class);
  private static final long RETRY_MS = 50;
  private static final long MEMBERS_MS = 200;
  private static final long SUCCESSOR_MS = 1_000;
  private static final long PERMIT_MS = 10_000;
  private static final Duration ASKING_MAX = Duration.ofSeconds(5);

  private final Dispatchers all;
  private final Partition partition;
  private final String group;
  private final String user;
  private final Account account;
  private final Executor serial;
  private final ReplicaLog log;
  private final WorkDispatcher dispatcher;
  private final Runnable onEnd;
  private Alarm alarm = () -> {};
  private long alarmMs = Long.MAX_VALUE;
  private long permittedMs = LeaderLinks.nowMs() - PERMIT_MS;
  private boolean stepDue;
  private boolean proposing;
  private boolean asking;
  private @Nullable String slotOwner; // if it has a slot for dispatchers without workers
  private @Nullable FlotillaException ended;

  RunningDispatcher(
      Dispatchers all, Partition partition, String group, String user, Runnable onEnd) {
    this.all = all;
    this.partition = partition;
    this.group = group;
    this.user = user;
    this.onEnd = onEnd;
    // It holds nothing in the budget, so there is nothing to disconnect.
    this.account =
        user.isEmpty()
            ? all.budget.unlimited("work groups", () -> {})
            : all.budget.user(user, () -> {});
    this.serial = new SerialExecutor(account, this::end, () -> {});
    this.log = new ReplicaLog(all, partition, group, user, this::loaded);
    this.dispatcher =
        new WorkDispatcher(partition.id().partition(), log, all.node.settings().limits());
  }

  static LeaseEventsResponse failure(LeaseEventsRequest request, FlotillaException why) {
    return LeaseEventsResponse.newBuilder()
        .setPartitionId(request.getPartitionId())
        .setEpoch(request.getEpoch())
        .setFailure(StatusMapper.toFailure(why))
        .build();
  }

  void receive(Consumer<LeaseEventsResponse> link, LeaseEventsRequest request) {
    serial.execute(
        () -> {
          if (ended == null) {
            dispatcher.receive(link, request);
            stepSoon();
          } else if (request.hasAttach()) {
            link.accept(failure(request, ended));
          }
        });
  }

  /** A dispatcher that the node has started has no user. It ends, and its successor has one. */
  void chargeTo(String payer) {
    if (user.isEmpty() && !payer.isEmpty()) {
      serial.execute(
          () -> end(FlotillaException.notLeader("the dispatcher had no user", null), payer));
    }
  }

  void wake() {
    serial.execute(this::stepSoon);
  }

  /** The first step waits, so that a failure that lasts causes no busy loop. */
  private void continueLeases(Map<Lease, Long> startedMs) {
    serial.execute(
        () -> {
          dispatcher.continueLeases(startedMs);
          long nowMs = LeaderLinks.nowMs();
          wakeAt(nowMs + SUCCESSOR_MS, nowMs);
        });
  }

  private void loaded() {
    serial.execute(
        () -> {
          dispatcher.loaded();
          stepSoon();
        });
  }

  /** The step follows the tasks that are already queued, so that they share a command. */
  private void stepSoon() {
    if (!stepDue && !proposing) {
      stepDue = true;
      serial.execute(this::step);
    }
  }

  private void step() {
    stepDue = false;
    if (ended != null) {
      return;
    }
    if (!partition.leads()) {
      throw FlotillaException.notLeader(
          "this node no longer leads partition " + partition.id(), null);
    }
    long lagMs = all.time.lagMs(); // First: the time may catch up at any moment.
    OptionalLong unixMs = all.time.dueMs();
    long nowMs = LeaderLinks.nowMs();
    if (unixMs.isEmpty()) {
      wakeAt(nowMs + RETRY_MS, nowMs);
      return;
    }
    if (nowMs - permittedMs >= PERMIT_MS) { // Its user reads a topic, and gets that CPU time.
      permittedMs = nowMs;
      account.permitted();
    }
    WorkCommand command = dispatcher.step(nowMs, unixMs.getAsLong(), lagMs);
    boolean stays = mayStay();
    if (stays) {
      askForMembers();
    }
    if (command != null) {
      proposing = true;
      propose(OffsetCommand.newBuilder().setGroup(group).setWork(command).build());
    } else if (!stays) {
      close(FlotillaException.notLeader("the dispatcher had no workers", null));
    } else {
      wakeAt(dispatcher.wakeMs(), nowMs);
      if (dispatcher.awaitedOffset() >= 0) {
        log.await(dispatcher.awaitedOffset(), this::wake);
      }
    }
  }

  /** Without a slot, its leases stay stored until a worker attaches, or a slot is free. */
  private boolean mayStay() {
    if (dispatcher.hasWorkers() || dispatcher.isIdle()) {
      releaseSlot();
      return dispatcher.hasWorkers();
    }
    OffsetState row = slotOwner == null ? log.row() : null;
    if (row != null) { // The stored owner is known also if no worker has started this dispatcher.
      String owner = Owners.name(row.getOwner());
      slotOwner = all.unattended.tryAcquire(owner) ? owner : null;
    }
    return slotOwner != null;
  }

  private void releaseSlot() {
    if (slotOwner != null) {
      all.unattended.release(slotOwner);
      slotOwner = null;
    }
  }

  private void propose(OffsetCommand command) {
    var unused =
        partition
            .committedOffsets()
            .propose(command)
            .whenComplete(
                (outcome, fault) -> serial.execute(() -> proposed(command, outcome, fault)));
  }

  private void proposed(
      OffsetCommand command, @Nullable AppendOutcome outcome, @Nullable Throwable fault) {
    if (ended != null) {
      return;
    }
    if (outcome != null) {
      proposing = false;
      dispatcher.applied(outcome.getCommittedOffset());
      stepSoon();
    } else if (StatusMapper.rejection(requireNonNull(fault)).reason()
        == ErrorReason.ERROR_REASON_THROTTLED) {
      CallThreads.after(RETRY_MS, serial, () -> propose(command));
    } else {
      end(fault);
    }
  }

  private void wakeAt(long ms, long nowMs) {
    if (ms <= nowMs) {
      stepSoon();
    } else if (ms < alarmMs) {
      alarm.cancel();
      alarmMs = ms;
      alarm =
          CallThreads.after(
              ms - nowMs,
              serial,
              () -> {
                alarmMs = Long.MAX_VALUE;
                stepSoon();
              });
    }
  }

  /** A worker without a stream here may have resumed elsewhere. Only its coordinator knows. */
  private void askForMembers() {
    List<Long> absent = asking ? List.of() : dispatcher.absentMembers();
    if (absent.isEmpty()) {
      return;
    }
    asking = true;
    var unused =
        all.node
            .groups()
            .presentMembers(group, absent, RequestContext.ofNode(ASKING_MAX, account))
            .whenComplete((present, fault) -> serial.execute(() -> heardOf(absent, present)));
  }

  /** Without a response, the coordinator is asked again. */
  private void heardOf(List<Long> absent, @Nullable Set<Long> present) {
    if (present != null && present.size() < absent.size()) {
      dispatcher.gone(absent.stream().filter(member -> !present.contains(member)).toList());
      stepSoon();
    }
    CallThreads.after(
        MEMBERS_MS,
        serial,
        () -> {
          asking = false;
          stepSoon();
        });
  }

  private void end(Throwable thrown) {
    end(thrown, user);
  }

  /** Each retry or skip ends a dispatcher. Regular ones must not keep a lease from expiring. */
  private void end(Throwable thrown, String nextUser) {
    if (ended != null) {
      return;
    }
    close(thrown);
    Map<Lease, Long> startedMs = dispatcher.leasesStartedMs();
    if (!startedMs.isEmpty() && partition.leads()) {
      all.of(partition, group, nextUser).continueLeases(startedMs);
    }
  }

  private void close(Throwable thrown) {
    FlotillaException why = StatusMapper.rejection(thrown);
    if (why.reason() == ErrorReason.ERROR_REASON_INVALID_ARGUMENT) {
      LOG.warn(
          "a dispatcher's command was rejected; starting again consumerGroup={}" + " partition={}",
          group,
          partition.id());
    }
    // Whatever the cause, the workers attach again.
    ended = FlotillaException.notLeader(String.valueOf(why.getMessage()), null);
    onEnd.run();
    alarm.cancel();
    dispatcher.close(StatusMapper.toFailure(ended));
    log.close();
    releaseSlot();
    account.close();
  }
}
