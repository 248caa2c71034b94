package io.flotilla.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.state.v1.AddScheduled;
import io.flotilla.proto.state.v1.ScheduleCommand;
import io.flotilla.proto.state.v1.ScheduledRow;
import io.flotilla.proto.state.v1.ScheduledStage;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Checks D1: a scheduled event is published once and not early, or cancelled; never both, however
 * often calls are repeated. It sees only outcomes and logs.
 */
final class ScheduleLedger {

  private static final long DAY_MS = 86_400_000;

  /** What is known of a name. */
  private record Known(ScheduledStage stage, int partition, long request, long dueMs, long endMs) {

    boolean waits() {
      return stage == ScheduledStage.SCHEDULED_STAGE_WAITING;
    }

    Known ended(ScheduledStage how, long nowMs) {
      return new Known(how, partition, request, dueMs, nowMs);
    }
  }

  private final Map<String, Known> names = new TreeMap<>();
  private long latestMs;
  int published;

  /** The time of a command that may forget names. */
  void reached(long nowMs) {
    latestMs = Math.max(latestMs, nowMs);
  }

  /** A partition has answered a call, whether the answer arrives or not. */
  void answered(String name, ScheduleCommand call, int partition, ScheduledRow row, long nowMs) {
    Known known = names.get(name);
    ScheduledStage stage = row.getStage();
    boolean free = known == null || (!known.waits() && latestMs >= known.endMs + DAY_MS);
    if (free && stage == ScheduledStage.SCHEDULED_STAGE_WAITING) {
      AddScheduled add = call.getAdd();
      names.put(name, new Known(stage, partition, add.getRequestHash(), add.getDueUnixMs(), 0));
    } else if (known == null) {
      assertThat(stage).as("D1: %s is new", name).isEqualTo(ScheduledStage.SCHEDULED_STAGE_UNKNOWN);
      names.put(name, new Known(stage, partition, 0, 0, nowMs));
    } else if (known.waits() && call.hasRemove()) {
      assertThat(stage)
          .as("D1: %s is cancelled", name)
          .isEqualTo(ScheduledStage.SCHEDULED_STAGE_CANCELLED);
      names.put(name, known.ended(stage, nowMs));
    } else if (!free) {
      assertThat(List.of(stage, partition, row.getDueUnixMs()))
          .as("D1: a repeated call for %s", name)
          .isEqualTo(List.of(known.stage, known.partition, known.dueMs));
    }
  }

  /** A request was rejected because its name is used. */
  void refused(String name, long request) {
    Known known = names.get(name);
    assertThat(
            known != null
                && (known.request != request
                    || known.stage == ScheduledStage.SCHEDULED_STAGE_CANCELLED
                    || known.stage == ScheduledStage.SCHEDULED_STAGE_UNKNOWN
                    || (!known.waits() && latestMs >= known.endMs + DAY_MS)))
        .as("D1: %s is used", name)
        .isTrue();
  }

  /** An event has appeared in a log. */
  void appended(String name, int partition, long nowMs) {
    Known known = names.get(name);
    assertThat(known != null && known.waits()).as("D1: %s waits, but is %s", name, known).isTrue();
    Known waiting = Objects.requireNonNull(known);
    assertThat(partition).as("D1: the partition of %s", name).isEqualTo(waiting.partition);
    assertThat(nowMs).as("D1: %s is not early", name).isGreaterThanOrEqualTo(waiting.dueMs);
    assertThat(names.values())
        .as("D1: %s is the first that is due", name)
        .noneMatch(one -> one.waits() && one.partition == partition && one.dueMs < waiting.dueMs);
    names.put(name, waiting.ended(ScheduledStage.SCHEDULED_STAGE_PUBLISHED, nowMs));
    published++;
  }

  void requireNoneWaits() {
    assertThat(names.values()).as("D1: all are published or cancelled").noneMatch(Known::waits);
  }
}
