package io.flotilla.node.partition;

import io.flotilla.node.core.log.ScheduleChanges;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Owners;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.ScheduleCommand;
import io.flotilla.proto.state.v1.ScheduleOutcome;
import io.flotilla.proto.state.v1.ScheduleState;
import io.flotilla.proto.state.v1.ScheduledPlace;
import io.flotilla.proto.state.v1.ScheduledRow;
import io.flotilla.proto.state.v1.ScheduledStage;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Schedules, cancels and reads events in the partitions that this node leads. Thread-safe. */
public final class ScheduleProposer {

  private final ScheduleTimer timer;

  public ScheduleProposer(ScheduleTimer timer) {
    this.timer = timer;
  }

  /**
   * Completes and fails like an append. A rejected command fails with the reason.
   *
   * @param atTime makes the command, given the time for due times
   */
  public CompletableFuture<ScheduleOutcome> propose(
      Partition partition, LongFunction<ScheduleCommand> atTime) {

    long nowMs = timer.nowMs();
    PartitionCommand command =
        PartitionCommand.newBuilder()
            .setPartitionId(partition.id().toLong())
            .setSchedule(atTime.apply(nowMs))
            .setAgreedTimeUnixMs(nowMs)
            .build();
    return partition
        .propose(command, Owners.name(command.getSchedule().getOwner()))
        .thenApply(outcome -> accepted(partition, outcome, nowMs));
  }

  private ScheduleOutcome accepted(Partition partition, AppendOutcome outcome, long nowMs) {
    if (outcome.getError() != ErrorReason.ERROR_REASON_UNSPECIFIED) {
      throw new FlotillaException(outcome.getError(), why(partition, outcome.getError()));
    }
    ScheduledRow row = outcome.getSchedule().getRow();
    if (row.getStage() == ScheduledStage.SCHEDULED_STAGE_WAITING) {
      timer.scheduled(partition, row.getDueUnixMs() - nowMs);
    }
    return outcome.getSchedule();
  }

  private static String why(Partition partition, ErrorReason error) {
    ScheduleState state = ScheduleTimer.state(partition);
    return switch (error) {
      case ERROR_REASON_SCHEDULE_ID_USED ->
          "this id and key were used for another event, or for another time";
      case ERROR_REASON_PERMISSION_DENIED -> "another user has scheduled this event";
      case ERROR_REASON_SCHEDULE_LIMIT ->
          ("partition %d has %d scheduled events of %d MiB, and remembers %d more ids. It may have"
                  + " %d events, %d MiB, and %d ids in all")
              .formatted(
                  partition.id().partition(),
                  state.getMark().getWaitingEvents(),
                  state.getWaitingBytes() >> 20,
                  state.getEndedRows(),
                  ScheduleChanges.WAITING_MAX,
                  ScheduleChanges.WAITING_BYTES_MAX >> 20,
                  ScheduleChanges.NAMES_MAX);
      default -> "partition " + partition.id() + " has rejected the scheduled event";
    };
  }

  /** Visits the waiting events from a place on, for as long as the visitor returns true. */
  public static void waiting(
      Partition partition, ScheduledPlace from, Predicate<ScheduledPlace> visitor) {
    partition.gate().requireReadable();
    partition.reader.scheduled().waiting(ScheduleTimer.state(partition), from, visitor);
    partition.requireOpen();
  }

  /** The row of a waiting event; null if it was published or cancelled meanwhile. */
  public static @Nullable ScheduledRow row(Partition partition, long number) {
    ScheduledRow row = partition.reader.scheduled().row(number);
    partition.requireOpen();
    return row;
  }
}
