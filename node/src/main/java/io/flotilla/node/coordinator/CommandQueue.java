package io.flotilla.node.coordinator;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import io.flotilla.node.raft.group.ProposalException;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.CoordinatorCommand;
import io.flotilla.proto.state.v1.CoordinatorOutcome;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Queues commands for a coordinator's Raft log. One entry is in flight at a time, and commands that
 * arrive meanwhile are batched in the next one. So a thousand members that join together cost a few
 * entries and few rebalances. A command is proposed immediately if nothing is in flight. Confined
 * to flotilla-coordinator, on which its futures also complete.
 */
final class CommandQueue {

  /** Further commands are rejected. */
  static final int WAITING_MAX = 10_000;

  /** Limits the size of an entry, and how long it occupies the apply thread. */
  private static final int COMMANDS_PER_ENTRY_MAX = 500;

  private static final Duration RETRY_AFTER = Duration.ofMillis(200);

  private record Pending(
      @Nullable ConsumerGroupCommand command, CompletableFuture<ConsumerGroupOutcome> future) {}

  private final Function<ByteString, CompletableFuture<ByteString>> log;
  private final Time time;
  private final Executor thread;
  private final ArrayDeque<Pending> waiting = new ArrayDeque<>();
  private boolean underWay;

  /**
   * @param log replicates an entry, and returns the result of applying it
   * @param time the clock for each entry's timestamp
   */
  CommandQueue(
      Function<ByteString, CompletableFuture<ByteString>> log, Time time, Executor thread) {
    this.log = log;
    this.time = time;
    this.thread = thread;
  }

  /** Completes with the command's outcome, or fails with its error. */
  CompletableFuture<ConsumerGroupOutcome> propose(ConsumerGroupCommand command) {
    return add(command);
  }

  /** Completes when everything that was acknowledged before the call has been applied here. */
  CompletableFuture<?> barrier() {
    return add(null);
  }

  private CompletableFuture<ConsumerGroupOutcome> add(@Nullable ConsumerGroupCommand command) {
    if (waiting.size() >= WAITING_MAX) {
      return CompletableFuture.failedFuture(
          FlotillaException.throttled(
              "too many changes of consumer groups are waiting", RETRY_AFTER));
    }
    Pending pending = new Pending(command, new CompletableFuture<>());
    waiting.add(pending);
    next();
    return pending.future;
  }

  private void next() {
    if (underWay || waiting.isEmpty()) {
      return;
    }
    List<Pending> entry = new ArrayList<>();
    CoordinatorCommand.Builder commands =
        CoordinatorCommand.newBuilder().setTimeUnixMs(time.unixMs());
    while (!waiting.isEmpty() && commands.getCommandsCount() < COMMANDS_PER_ENTRY_MAX) {
      Pending pending = waiting.remove();
      entry.add(pending);
      if (pending.command != null) {
        commands.addCommands(pending.command);
      }
    }
    underWay = true;
    var unused =
        log.apply(commands.build().toByteString())
            .whenCompleteAsync(
                (outcome, fault) -> {
                  underWay = false;
                  answer(entry, outcome, fault);
                  next();
                },
                thread);
  }

  private static void answer(
      List<Pending> entry, @Nullable ByteString bytes, @Nullable Throwable fault) {
    if (bytes == null) {
      FlotillaException why = ProposalException.refusal(fault);
      entry.forEach(pending -> pending.future.completeExceptionally(why));
      return;
    }
    CoordinatorOutcome outcomes = parse(bytes);
    int i = 0;
    for (Pending pending : entry) {
      ConsumerGroupOutcome outcome =
          pending.command == null
              ? ConsumerGroupOutcome.getDefaultInstance()
              : outcomes.getOutcomes(i++);
      if (outcome.getError() == ErrorReason.ERROR_REASON_UNSPECIFIED) {
        pending.future.complete(outcome);
      } else {
        pending.future.completeExceptionally(
            new FlotillaException(outcome.getError(), outcome.getMessage()));
      }
    }
  }

  private static CoordinatorOutcome parse(ByteString bytes) {
    try {
      return CoordinatorOutcome.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("unreadable outcome of a coordinator's command", e);
    }
  }
}
