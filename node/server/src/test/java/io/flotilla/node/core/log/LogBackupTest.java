package io.flotilla.node.core.log;

import static io.flotilla.node.core.log.Machine.P0;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_HISTORY_LOST;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_NO_BACKUP;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_OFFSET_NOT_AVAILABLE;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_POLICY_VIOLATION;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_SEQUENCE_GAP;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_UNSPECIFIED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.batch.BatchCodec;
import io.flotilla.node.core.StoreRows;
import io.flotilla.proto.state.v1.BeginBackup;
import io.flotilla.proto.state.v1.Compact;
import io.flotilla.proto.state.v1.Cycle;
import io.flotilla.proto.state.v1.EndBackup;
import io.flotilla.proto.state.v1.ImportBatches;
import io.flotilla.proto.state.v1.ImportOffsets;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.SavedLog;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a log accepts of the backup and of a restore. A rejected command writes nothing. */
public class LogBackupTest {
  private final Machine machine = new Machine();

  private static PartitionCommand.Builder command() {
    return PartitionCommand.newBuilder().setPartitionId(P0.toLong());
  }

  private static Cycle cycle(long number) {
    return Cycle.newBuilder().setNumber(number).build();
  }

  static PartitionCommand.Builder begin(long run, long cycle) {
    return command().setBeginBackup(BeginBackup.newBuilder().setRun(run).setCycle(cycle(cycle)));
  }

  static PartitionCommand.Builder end(long run) {
    return command().setEndBackup(EndBackup.newBuilder().setRun(run));
  }

  static PartitionCommand.Builder segment(long cycle, long first, long end, long removedEvents) {
    return command()
        .setAddSegment(
            Segment.newBuilder()
                .setCycle(cycle(cycle))
                .setFirstOffset(first)
                .setEndOffset(end)
                .setBytes(end - first)
                .setRemovedEvents(removedEvents));
  }

  /** Imports one event for each offset. */
  public static PartitionCommand.Builder batches(long from, long end, long... offsets) {
    ImportBatches.Builder batches =
        ImportBatches.newBuilder().setFromOffset(from).setEndOffset(end);
    for (long offset : offsets) {
      batches.addBatchesBuilder().setBaseOffset(offset).setBatch(Machine.events(offset));
    }
    return command().setImportBatches(batches);
  }

  static PartitionCommand.Builder offsets(String... groups) {
    ImportOffsets.Builder offsets = ImportOffsets.newBuilder();
    List.of(groups).forEach(group -> offsets.addOffsetsBuilder().setGroup(group));
    return command().setImportOffsets(offsets);
  }

  private static PartitionCommand.Builder source(long history, long end) {
    PartitionCommand.Builder command = batches(0, 0);
    SavedLog.Builder log = command.getImportBatchesBuilder().getSourceBuilder();
    log.setEndOffset(end).getHistoriesBuilder().addHistories(history).addFirstOffsets(0);
    return command;
  }

  private ErrorReason apply(PartitionCommand.Builder command) {
    return machine.apply(Machine.command(1, command.build())).getOutcomes(0).getError();
  }

  private void done(PartitionCommand.Builder... commands) {
    for (PartitionCommand.Builder command : commands) {
      assertThat(apply(command)).isEqualTo(ERROR_REASON_UNSPECIFIED);
    }
  }

  private void refused(ErrorReason reason, PartitionCommand.Builder command) {
    List<String> rows = StoreRows.of(machine.store);
    assertThat(apply(command)).isEqualTo(reason);
    assertThat(StoreRows.of(machine.store)).isEqualTo(rows);
  }

  private void append(int events) {
    machine.append(P0, Machine.anonymous(Machine.events(new long[events])));
  }

  @Test
  void runsAndCyclesOnlyRise() {
    append(5);
    refused(ERROR_REASON_NO_BACKUP, segment(0, 0, 5, 0));
    done(begin(2, 7));
    refused(ERROR_REASON_NO_BACKUP, begin(1, 8));
    refused(ERROR_REASON_NO_BACKUP, begin(2, 6));
    refused(ERROR_REASON_NO_BACKUP, segment(6, 0, 5, 0));
    done(end(1), segment(7, 0, 5, 0), end(2));
    assertThat(machine.reader(P0).segments().at(0)).isNull();
    refused(ERROR_REASON_NO_BACKUP, begin(2, 8));
    refused(ERROR_REASON_NO_BACKUP, segment(7, 0, 5, 0));
    done(begin(3, 1));
  }

  @Test
  void segmentsCoverTheLogWithoutAGapOrAnOverlap() {
    append(10);
    done(begin(1, 1), segment(1, 0, 4, 0));
    refused(ERROR_REASON_INVALID_ARGUMENT, segment(1, 5, 10, 0));
    refused(ERROR_REASON_INVALID_ARGUMENT, segment(1, 3, 10, 0));
    refused(ERROR_REASON_INVALID_ARGUMENT, segment(1, 0, 3, 0));
    refused(ERROR_REASON_INVALID_ARGUMENT, segment(1, 4, 11, 0));
    refused(ERROR_REASON_INVALID_ARGUMENT, segment(1, 4, 4, 0));
    machine.trim(P0, 5);
    done(segment(1, 5, 10, 0));
  }

  @Test
  void afterACompactionSegmentsAreReplacedFromTheFirstOn() {
    append(10);
    done(begin(1, 1), segment(1, 0, 4, 0), segment(1, 4, 10, 0));
    refused(ERROR_REASON_INVALID_ARGUMENT, segment(1, 4, 10, 2));
    done(segment(1, 0, 4, 2));
    refused(ERROR_REASON_INVALID_ARGUMENT, segment(1, 4, 10, 3));
    done(segment(1, 4, 10, 2));
  }

  @Test
  void aRunWaitsUntilSupersededEventsAreRemoved() {
    Event event = Event.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();
    List<Event> aWholeStep =
        Collections.nCopies(Compaction.BYTES_MIN / Compaction.ITEM_BYTES, event);
    for (int i = 0; i < 2; i++) {
      machine.append(
          P0, Machine.anonymous(BatchCodec.encode(aWholeStep, Compression.COMPRESSION_NONE)));
    }
    done(command().setCompact(Compact.newBuilder().setUpToOffset(Long.MAX_VALUE)));
    PartitionCommand.Builder begin = begin(1, 1);
    begin.getBeginBackupBuilder().setCompacting(true);
    refused(ERROR_REASON_OFFSET_NOT_AVAILABLE, begin);
  }

  @Test
  void anImportContinuesTheLogInItsHistory() {
    done(source(5, 3), batches(0, 3, 0, 2), batches(0, 3, 0, 2), source(5, 4));
    refused(ERROR_REASON_SEQUENCE_GAP, batches(4, 5, 4));
    refused(ERROR_REASON_INVALID_ARGUMENT, batches(3, 6, 5, 4));
    refused(ERROR_REASON_INVALID_ARGUMENT, batches(3, 4, 4));
    refused(ERROR_REASON_HISTORY_LOST, source(6, 4));
    refused(ERROR_REASON_HISTORY_LOST, source(5, 2));
    refused(ERROR_REASON_INVALID_ARGUMENT, offsets("b", "a"));
    assertThat(machine.reader(P0).read(0, 3, Integer.MAX_VALUE))
        .extracting(StoredBatch::getBaseOffset)
        .containsExactly(0L, 2L);
  }

  @Test
  void nothingIsImportedOnceAClientHasWritten() {
    done(batches(0, 1, 0), offsets("a"));
    append(1);
    refused(ERROR_REASON_POLICY_VIOLATION, batches(2, 3, 2));
    refused(ERROR_REASON_POLICY_VIOLATION, offsets());
  }
}
