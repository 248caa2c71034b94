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
 * often calls are repeated. Only a higher revision replaces it. The ledger sees only outcomes and
 * logs.
 */
final class ScheduleLedger {

  private static final long DAY_MS = 86_400_000;

  /** What is known of a name. */
  private record Known(
      ScheduledStage stage, int partition, long revision, long request, long dueMs, long endMs) {

    boolean waits() {
      return stage == ScheduledStage.SCHEDULED_STAGE_WAITING;
    }

    boolean refuses(ScheduleCommand call) {
      boolean repeats =
          request == call.getAdd().getRequestHash()
              && (waits() || stage == ScheduledStage.SCHEDULED_STAGE_PUBLISHED);
      return call.getRevision() < revision
          || (call.getRevision() == revision && call.hasAdd() && !repeats);
    }

    Known ended(ScheduledStage how, long newRevision, long nowMs) {
      return new Known(how, partition, newRevision, request, dueMs, nowMs);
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
    boolean free = known == null || mayBeForgotten(known);
    long revision = call.getRevision();
    boolean higher = known != null && !free && revision > known.revision;
    assertThat(
            known == null || free || (revision >= known.revision && partition == known.partition))
        .as("D1: revision %d of %s is accepted after %s", revision, name, known)
        .isTrue();
    if ((free && stage == ScheduledStage.SCHEDULED_STAGE_WAITING) || (higher && call.hasAdd())) {
      AddScheduled add = call.getAdd();
      assertThat(List.of(stage, row.getDueUnixMs()))
          .as("D1: %s is scheduled", name)
          .isEqualTo(List.of(ScheduledStage.SCHEDULED_STAGE_WAITING, add.getDueUnixMs()));
      names.put(
          name, new Known(stage, partition, revision, add.getRequestHash(), add.getDueUnixMs(), 0));
    } else if (known == null) {
      assertThat(stage).as("D1: %s is new", name).isEqualTo(ScheduledStage.SCHEDULED_STAGE_UNKNOWN);
      names.put(name, new Known(stage, partition, revision, 0, 0, nowMs));
    } else if (known.waits() && call.hasRemove()) {
      assertThat(stage)
          .as("D1: %s is cancelled", name)
          .isEqualTo(ScheduledStage.SCHEDULED_STAGE_CANCELLED);
      names.put(name, known.ended(stage, revision, nowMs));
    } else if (!free) {
      assertThat(List.of(stage, partition, row.getDueUnixMs()))
          .as("D1: a repeated call for %s", name)
          .isEqualTo(List.of(known.stage, known.partition, known.dueMs));
      names.put(name, higher ? known.ended(stage, revision, nowMs) : known);
    }
  }

  private boolean mayBeForgotten(Known known) {
    return !known.waits() && latestMs >= known.endMs + DAY_MS;
  }

  /** A request was rejected because its name is used. */
  void refused(String name, ScheduleCommand call) {
    Known known = names.get(name);
    assertThat(known != null && (mayBeForgotten(known) || known.refuses(call)))
        .as("D1: %s is used", name)
        .isTrue();
  }

  /** An event has appeared in a log. */
  void appended(String name, long revision, int partition, long nowMs) {
    Known known = names.get(name);
    assertThat(known != null && known.waits()).as("D1: %s waits, but is %s", name, known).isTrue();
    Known waiting = Objects.requireNonNull(known);
    assertThat(revision).as("D1: the revision of %s", name).isEqualTo(waiting.revision);
    assertThat(partition).as("D1: the partition of %s", name).isEqualTo(waiting.partition);
    assertThat(nowMs).as("D1: %s is not early", name).isGreaterThanOrEqualTo(waiting.dueMs);
    assertThat(names.values())
        .as("D1: %s is the first that is due", name)
        .noneMatch(one -> one.waits() && one.partition == partition && one.dueMs < waiting.dueMs);
    names.put(name, waiting.ended(ScheduledStage.SCHEDULED_STAGE_PUBLISHED, revision, nowMs));
    published++;
  }

  void requireNoneWaits() {
    assertThat(names.values()).as("D1: all are published or cancelled").noneMatch(Known::waits);
  }
}
