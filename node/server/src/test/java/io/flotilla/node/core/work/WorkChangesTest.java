package io.flotilla.node.core.work;

import static io.flotilla.node.core.log.Machine.P0;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_LEASE_EXPIRED;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_POLICY_VIOLATION;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_UNSPECIFIED;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.node.core.StoreRows;
import io.flotilla.node.core.log.LogBackupTest;
import io.flotilla.node.core.log.Machine;
import io.flotilla.node.core.offsets.CommittedOffsetsTest;
import io.flotilla.node.core.offsets.OffsetRows;
import io.flotilla.node.core.offsets.SavedWork;
import io.flotilla.node.store.Table;
import io.flotilla.proto.state.v1.Attempts;
import io.flotilla.proto.state.v1.EventAttempts;
import io.flotilla.proto.state.v1.ImportWork;
import io.flotilla.proto.state.v1.Lease;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.OffsetRange;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.OpenEvents;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.ResolveFailing;
import io.flotilla.proto.state.v1.WorkCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A command that does not fit a work group's rows writes nothing. A backup copies the rows. */
public class WorkChangesTest {
  private static final int END = 100_000;

  private final Machine source = new Machine();
  private final Machine target = new Machine();

  /** Gives a machine a long log, and the work group "g" with these events open. */
  public static void begin(Machine machine, long... open) {
    apply(machine, LogBackupTest.batches(0, END));
    apply(machine, claim(1));
    WorkCommand.Builder scan = work(machine).setScannedOffset(END - 10);
    for (long offset : open) {
      scan.addFound(range(offset, 1));
    }
    assertThat(apply(machine, scan)).isEqualTo(ERROR_REASON_UNSPECIFIED);
  }

  public static OffsetCommand.Builder claim(long generation) {
    OffsetCommand.Builder claim = CommittedOffsetsTest.claim(generation, 0);
    claim.getClaimBuilder().getWorkBuilder().setUnordered(true);
    return claim;
  }

  public static OffsetRange.Builder range(long first, int count) {
    return OffsetRange.newBuilder().setFirstOffset(first).setCount(count);
  }

  public static Lease.Builder lease(long offset) {
    return Lease.newBuilder().setOffset(offset);
  }

  public static EventAttempts.Builder parked(long offset, String reason) {
    return EventAttempts.newBuilder()
        .setOffset(offset)
        .setAttempts(Attempts.newBuilder().setParked(true).setReason(reason));
  }

  private static OffsetState row(Machine machine) {
    return requireNonNull(OffsetRows.read(machine.store, P0, "g"));
  }

  private static WorkCommand.Builder work(Machine machine) {
    return WorkCommand.newBuilder()
        .setVersion(row(machine).getWork().getVersion())
        .setScannedOffset(row(machine).getWork().getScannedOffset());
  }

  private static ErrorReason apply(Machine machine, PartitionCommand.Builder command) {
    var entry = Machine.command(machine.timeMs, command.setPartitionId(P0.toLong()).build());
    return machine.apply(entry).getOutcomes(0).getError();
  }

  private static ErrorReason apply(Machine machine, OffsetCommand.Builder command) {
    return apply(machine, PartitionCommand.newBuilder().setCommittedOffset(command));
  }

  private static ErrorReason apply(Machine machine, WorkCommand.Builder command) {
    return apply(machine, CommittedOffsetsTest.of(0).setWork(command));
  }

  private ErrorReason restore(ImportWork.Builder page) {
    return apply(target, PartitionCommand.newBuilder().setImportWork(page));
  }

  /** Imports the events and the offset, and returns the pages that must follow. */
  private List<ImportWork> restoreTheOffset() {
    apply(target, LogBackupTest.batches(0, END));
    var offsets = OffsetRows.page(source.store, P0, "", 1 << 20);
    apply(target, PartitionCommand.newBuilder().setImportOffsets(offsets));
    List<ImportWork> pages = new ArrayList<>();
    ImportWork page = SavedWork.page(source.store, P0, "g", row(source).getOffset(), END);
    for (; page != null; page = SavedWork.page(source.store, P0, "g", page.getEndOffset(), END)) {
      pages.add(page);
    }
    return pages;
  }

  @Test
  void aPageIsCutWhereALaggingBackupEnds() {
    begin(source, 1, 3, 4);
    apply(source, work(source).addFailed(parked(1, "declined")).addFailed(parked(4, "too")));

    ImportWork page = SavedWork.below(restoreTheOffset().get(0), 4);

    assertThat(restore(page.toBuilder())).isEqualTo(ErrorReason.ERROR_REASON_UNSPECIFIED);
    assertThat(row(target).getWork().getScannedOffset()).isEqualTo(4);
    assertThat(row(target).getWork().getOpenEvents()).isEqualTo(2);
    assertThat(row(target).getWork().getParkedEvents()).isEqualTo(1);
  }

  @Test
  void aCommandThatDoesNotFitIsRejectedAndWritesNothing() {
    begin(source, 1, 2, 3);
    apply(source, work(source).addLeases(lease(2)));
    WorkCommand fits = work(source).addAcked(1).build();
    List<String> before = StoreRows.of(source.store);

    assertThat(
            Stream.of(
                    fits.toBuilder().addAcked(1),
                    fits.toBuilder().addAcked(-1),
                    fits.toBuilder().addDeadLettered(Long.MAX_VALUE),
                    fits.toBuilder().addFailed(parked(4, "not open")),
                    fits.toBuilder().addFailed(parked(3, "long".repeat(5_000))),
                    fits.toBuilder().addLeases(lease(1)),
                    fits.toBuilder().addLeases(lease(2)),
                    fits.toBuilder().addLeases(lease(Long.MIN_VALUE)),
                    fits.toBuilder().setScannedOffset(4),
                    fits.toBuilder().setScannedOffset(END + 1),
                    fits.toBuilder().addFound(range(5, 1)),
                    fits.toBuilder().setScannedOffset(END).addFound(range(END - 1, 2)),
                    fits.toBuilder().setScannedOffset(END).addFound(range(END - 1, -1)),
                    fits.toBuilder().setScannedOffset(END).addFound(range(Long.MAX_VALUE, 2)))
                .map(command -> apply(source, command)))
        .containsOnly(ERROR_REASON_INVALID_ARGUMENT);
    assertThat(
            Stream.of(
                    ResolveFailing.newBuilder().setParkedFromOffset(-1),
                    ResolveFailing.newBuilder().addAllOffsets(Collections.nCopies(1_001, 1L)))
                .map(command -> apply(source, CommittedOffsetsTest.of(0).setResolve(command))))
        .containsOnly(ERROR_REASON_INVALID_ARGUMENT);
    assertThat(apply(source, fits.toBuilder().setVersion(1))).isEqualTo(ERROR_REASON_LEASE_EXPIRED);

    assertThat(StoreRows.of(source.store)).isEqualTo(before);
    assertThat(apply(source, fits.toBuilder().addReleased(-1).addRemoved(Long.MAX_VALUE)))
        .isEqualTo(ERROR_REASON_UNSPECIFIED);
    assertThat(row(source).getOffset()).isEqualTo(2);
  }

  @Test
  void aLargeTrimIsSettledInSeveralCommandsAndALeaseKeepsItsEvent() {
    begin(source, LongStream.range(0, 40).map(block -> block * WorkRows.BLOCK_OFFSETS).toArray());
    apply(source, work(source).addLeases(lease(256)).addFailed(parked(512, "no")));
    source.trim(P0, END - 4);

    int commands = 0;
    for (; commands < 10 && WorkChanges.hasExpired(row(source), END - 4); commands++) {
      apply(source, work(source));
    }
    assertThat(commands).isEqualTo(3);
    assertThat(row(source).getOffset()).isEqualTo(256);

    apply(source, work(source).addReleased(256));
    assertThat(row(source).getOffset()).isEqualTo(END - 4);
    assertThat(row(source).getWork().getExpiredEvents()).as("6 were not scanned").isEqualTo(46);
    assertThat(StoreRows.of(source.store, Table.DEFAULT)).isEmpty();
  }

  @Test
  void aBackupCopiesOpenAndFailingEventsInPagesAndNoLease() {
    long[] open = LongStream.range(0, 1_000).map(i -> 7 + 99 * i).toArray();
    begin(source, open);
    WorkCommand.Builder failures = work(source);
    for (int i = 0; i < 300; i++) {
      failures.addFailed(parked(open[i], "reason " + i));
    }
    apply(source, failures);
    List<String> withoutLease = StoreRows.of(source.store, Table.DEFAULT);
    apply(source, work(source).addLeases(lease(open[500])));

    List<ImportWork> pages = restoreTheOffset();
    assertThat(pages).hasSize(3);
    restore(pages.get(1).toBuilder());
    assertThat(row(target).getWork().getScannedOffset()).as("all is still open").isEqualTo(7);
    Stream.of(0, 0, 1, 2, 1).forEach(number -> restore(pages.get(number).toBuilder()));

    assertThat(StoreRows.of(target.store, Table.DEFAULT)).isEqualTo(withoutLease);
    assertThat(row(target).getOffset()).isEqualTo(7);
    assertThat(row(target).getWork().toBuilder().clearVersion().clearProgress().build())
        .isEqualTo(
            row(source).getWork().toBuilder()
                .clearVersion()
                .clearLeasedEvents()
                .clearProgress()
                .build());

    restoreTheOffset(); // A standby's next point replaces them.
    assertThat(StoreRows.of(target.store, Table.DEFAULT)).isEmpty();
  }

  @Test
  void aDamagedOrLatePageWritesNothing() {
    begin(source, 300);
    ImportWork page = restoreTheOffset().get(0);
    OpenEvents open = page.getOpen(0);
    List<String> before = StoreRows.of(target.store);

    assertThat(
            Stream.of(
                    page.toBuilder().setEndOffset(299),
                    page.toBuilder().addOpen(open),
                    page.toBuilder().addOpen(open.toBuilder().setBlock(0)),
                    page.toBuilder().addOpen(open.toBuilder().setBlock(-1)),
                    page.toBuilder().addOpen(open.toBuilder().setBlock(Long.MAX_VALUE)),
                    page.toBuilder()
                        .addOpen(open.toBuilder().setOpen(ByteString.copyFrom(new byte[33]))),
                    page.toBuilder().addFailing(parked(301, "not open")))
                .map(this::restore))
        .containsOnly(ERROR_REASON_INVALID_ARGUMENT);
    assertThat(StoreRows.of(target.store)).isEqualTo(before);

    apply(target, claim(2));
    assertThat(restore(page.toBuilder())).isEqualTo(ERROR_REASON_POLICY_VIOLATION);
  }
}
