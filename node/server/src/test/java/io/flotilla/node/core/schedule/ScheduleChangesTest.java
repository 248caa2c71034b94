package io.flotilla.node.core.schedule;

import static io.flotilla.node.core.log.Machine.P0;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_POLICY_VIOLATION;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_SCHEDULE_LIMIT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_SEQUENCE_GAP;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.batch.BatchCodec;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.log.Machine;
import io.flotilla.node.core.machine.LogReplay;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ImportScheduled;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.PublishDue;
import io.flotilla.proto.state.v1.ScheduleRoute;
import io.flotilla.proto.state.v1.ScheduleState;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The limits and rejections of scheduled events. ScheduleSimulationTest has their guarantee. */
class ScheduleChangesTest {

  private final Machine machine = new Machine();

  private static PartitionCommand.Builder add(String id, int bytes) {
    PartitionCommand.Builder command = named(id);
    Event event =
        Event.newBuilder()
            .setTimestampUnixMs(1)
            .setValue(ByteString.copyFrom(new byte[bytes]))
            .build();
    command
        .getScheduleBuilder()
        .getAddBuilder()
        .setDueUnixMs(10)
        .setBatch(BatchCodec.encode(List.of(event), Compression.COMPRESSION_NONE));
    return command;
  }

  private static PartitionCommand.Builder cancel(String id) {
    PartitionCommand.Builder command = named(id);
    command.getScheduleBuilder().getRemoveBuilder();
    return command;
  }

  private static PartitionCommand.Builder named(String id) {
    PartitionCommand.Builder command = inP0();
    command.getScheduleBuilder().setName(new ScheduledName(id, null).hash());
    return command;
  }

  private static PartitionCommand.Builder inP0() {
    return PartitionCommand.newBuilder().setPartitionId(P0.toLong());
  }

  private static PartitionCommand.Builder publish() {
    return inP0().setAgreedTimeUnixMs(10).setPublishDue(PublishDue.newBuilder().setBytesMax(2_000));
  }

  private AppendOutcome apply(PartitionCommand.Builder command) {
    return machine.apply(Machine.command(1, command.build())).getOutcomes(0);
  }

  private ScheduleState state() {
    return machine.reader(P0).state().getSchedule();
  }

  /** Changes the summary, as if the partition had many rows. */
  private void pretend(Consumer<ScheduleState.Builder> change) {
    PartitionState.Builder state = machine.reader(P0).state().toBuilder();
    change.accept(state.getScheduleBuilder());
    try (WriteBatch batch = machine.store.newBatch()) {
      batch.put(Table.PARTITIONS, KeyPrefix.first(P0).from(), state.build().toByteArray());
      machine.store.commit(batch);
    }
    machine.reopen();
  }

  @Test
  void aFullPartitionRejectsNewEventsButRepeatsAndCancels() {
    apply(add("a", 1));
    pretend(state -> state.getMarkBuilder().setWaitingEvents(ScheduleChanges.WAITING_MAX));

    assertThat(apply(add("b", 1)).getError()).isEqualTo(ERROR_REASON_SCHEDULE_LIMIT);
    assertThat(apply(add("a", 1)).getSchedule().hasRow()).isTrue();
    apply(cancel("a"));
    assertThat(apply(add("b", 1)).getSchedule().hasRow()).isTrue();
  }

  @Test
  void bytesAndRememberedNamesHaveLimitsToo() {
    apply(add("a", 1));
    pretend(state -> state.setWaitingBytes(ScheduleChanges.WAITING_BYTES_MAX - 500));
    assertThat(apply(add("b", 500)).getError()).isEqualTo(ERROR_REASON_SCHEDULE_LIMIT);

    pretend(state -> state.setEndedRows(ScheduleChanges.NAMES_MAX - 1));
    assertThat(apply(add("b", 1)).getError()).isEqualTo(ERROR_REASON_SCHEDULE_LIMIT);
    assertThat(apply(cancel("b")).getError()).isEqualTo(ERROR_REASON_SCHEDULE_LIMIT);
    assertThat(apply(cancel("a")).getSchedule().hasRow()).isTrue();
  }

  @Test
  void aStepAndAnEntryDoBoundedWork() {
    IntStream.range(0, 10).forEach(i -> apply(add("" + i, i < 5 ? 1 : 1 << 20)));

    AppendOutcome small = apply(publish());
    assertThat(small.getSchedule().getPublishedEvents()).isEqualTo(4);
    assertThat(small.getMore()).isTrue();

    PartitionCommand step = publish().build();
    assertThat(machine.apply(Machine.command(1, step, step, step, step)).getOutcomesList())
        .allMatch(AppendOutcome::getMore);
    assertThat(state().getMark().getWaitingEvents()).isEqualTo(3);
  }

  @Test
  void aRecoveryOfTheMetadataMayLowerThePartitionCount() {
    PartitionCommand.Builder command = cancel("a");
    ScheduleRoute.Builder route = command.getScheduleBuilder().getRouteBuilder();
    route.setPartitions(6);
    apply(command);

    route.setPartitions(3);
    assertThat(apply(command).getSchedule().getStaleRoute()).isTrue();
    route.setRecoveries(1);
    assertThat(apply(command).getSchedule().hasRow()).isTrue();
  }

  @Test
  void badCommandsAreRejectedAndWriteNothing() {
    apply(add("a", 1));
    List<Consumer<PartitionCommand.Builder>> faults =
        List.of(
            command -> command.setAgreedTimeUnixMs(Long.MAX_VALUE),
            command -> command.getScheduleBuilder().clearName(),
            command -> command.getScheduleBuilder().clearAction(),
            command -> command.getScheduleBuilder().getAddBuilder().clearBatch(),
            command -> command.getScheduleBuilder().getAddBuilder().setDueUnixMs(-1));
    for (Consumer<PartitionCommand.Builder> fault : faults) {
      PartitionCommand.Builder command = add("b", 1);
      command.getScheduleBuilder().getRouteBuilder().setPartitions(2);
      fault.accept(command);
      assertThat(apply(command).getError()).isEqualTo(ERROR_REASON_INVALID_ARGUMENT);
      assertThat(machine.writtenBytes).isZero();
    }
  }

  @Test
  void anImportKeepsItsOrderAndEndsWhenAClientCancels() {
    apply(add("a", 1));
    ImportScheduled page = ScheduleRows.of(machine.reader(P0)).page(state(), 0, 1_000);
    machine.drop(P0);

    assertThat(apply(inP0().setImportScheduled(page.toBuilder().setAfterNumber(1))).getError())
        .isEqualTo(ERROR_REASON_SEQUENCE_GAP);
    assertThat(
            apply(inP0().setImportScheduled(page.toBuilder().addRows(page.getRows(0)))).getError())
        .isEqualTo(ERROR_REASON_INVALID_ARGUMENT);
    apply(inP0().setImportScheduled(page));
    apply(inP0().setImportScheduled(page));
    assertThat(state().getMark().getWaitingEvents()).isEqualTo(1);

    apply(cancel("a"));
    assertThat(apply(inP0().setImportScheduled(page)).getError())
        .isEqualTo(ERROR_REASON_POLICY_VIOLATION);
  }

  @Test
  void anExportFindsThePublishedEventsThatAreOnlyInTheRaftLog() {
    apply(add("stored", 1));
    List<Long> offsets = new ArrayList<>();
    LogReplay replay =
        new LogReplay(machine.store, (id, batch) -> offsets.add(batch.getBaseOffset()));

    replay.apply(Machine.command(1, add("logged", 1).build(), publish().build()).toByteString());

    assertThat(offsets).containsExactly(0L, 1L);
  }
}
