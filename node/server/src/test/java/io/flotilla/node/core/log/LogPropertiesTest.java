package io.flotilla.node.core.log;

import static io.flotilla.node.core.log.Machine.P0;
import static io.flotilla.node.core.log.Machine.P1;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.Seeds;
import io.flotilla.node.core.StoreRows;
import io.flotilla.node.core.offsets.CommittedOffsetsTest;
import io.flotilla.node.core.work.WorkChangesTest;
import io.flotilla.node.model.HeapCharge;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Table;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.RaftGroupCommand;
import io.flotilla.proto.state.v1.RaftGroupOutcome;
import io.flotilla.proto.state.v1.WorkCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Property tests for any history, including trims: identical replicas, reopening, and a model of
 * the log.
 */
class LogPropertiesTest {

  private static final int ENTRIES = 400;

  /** A trim to a random offset: below the log start, inside the log, or beyond its end. */
  private static PartitionCommand randomTrim(Random random, int entry) {
    return Machine.trimOf(random.nextBoolean() ? P0 : P1, random.nextInt(2 + 2 * entry) - 1);
  }

  /** Everything that producers and leaders cause: retries, gaps, fencing, clock jumps both ways. */
  private static RaftGroupCommand randomEntry(
      Random random, Map<Integer, Integer> next, long timeMs) {
    PartitionCommand[] commands = new PartitionCommand[1 + random.nextInt(3)];
    for (int i = 0; i < commands.length; i++) {
      int producer = random.nextInt(12);
      int events = 1 + random.nextInt(3);
      int sequence = next.getOrDefault(producer, 0);
      switch (random.nextInt(8)) {
        case 0 -> sequence = Math.max(0, sequence - random.nextInt(12));
        case 1 -> sequence += random.nextInt(3);
        case 2 -> sequence = random.nextInt(4) == 0 ? -1 : 0;
        default -> next.put(producer, sequence + events);
      }
      AppendBatch append =
          Machine.sent(producer, random.nextInt(30) == 0 ? 1 : 0, sequence, events).toBuilder()
              .setBatch(Machine.events(times(random, events)))
              .build();
      commands[i] = Machine.of(random.nextBoolean() ? P0 : P1, append);
    }
    return Machine.command(timeMs, commands);
  }

  private static long[] times(Random random, int count) {
    return random.longs(count, 0, 1000).toArray();
  }

  private static PartitionCommand randomOffsetCommand(Random random, int entry) {
    long generation = random.nextInt(4);
    long offset = random.nextInt(2 * entry + 2);
    return CommittedOffsetsTest.on(
        switch (random.nextInt(4)) {
          case 0 ->
              CommittedOffsetsTest.claim(generation, offset).setBornGeneration(random.nextInt(3));
          case 1 -> CommittedOffsetsTest.reset(generation, offset);
          case 2 -> CommittedOffsetsTest.delete(generation, random.nextInt(2));
          default -> CommittedOffsetsTest.commit(generation, offset);
        });
  }

  /** A claim, whose version is known, and a dispatcher's command that may not fit. */
  private static RaftGroupCommand randomWork(Random random, int entry, long timeMs) {
    long first = entry / 2L + random.nextInt(3);
    WorkCommand.Builder work =
        WorkCommand.newBuilder()
            .setVersion((entry + 1L) << 20)
            .addFound(WorkChangesTest.range(first, 3))
            .setScannedOffset(first + 3)
            .addAcked(first)
            .addReleased(random.nextInt(1 + entry / 2))
            .addFailed(WorkChangesTest.parked(first + random.nextInt(3), "no"))
            .addLeases(WorkChangesTest.lease(first + 2));
    return Machine.command(
        timeMs,
        CommittedOffsetsTest.on(WorkChangesTest.claim(entry).setGroup("work")),
        CommittedOffsetsTest.on(CommittedOffsetsTest.of(0).setGroup("work").setWork(work)));
  }

  /** Segments of P0, and imports into a partition that gets no appends. */
  private static PartitionCommand randomBackupCommand(Random random, int entry) {
    int run = entry / 100 + random.nextInt(2);
    long first = 10L * random.nextInt(1 + entry / 10);
    long from = random.nextInt(1 + entry / 10);
    PartitionCommand.Builder command =
        switch (random.nextInt(8)) {
          case 0 -> LogBackupTest.begin(run, random.nextInt(2));
          case 1 -> LogBackupTest.end(run - 1);
          case 2, 3 -> LogBackupTest.batches(from, from + 5, from + random.nextInt(6));
          case 4 -> LogBackupTest.offsets("g" + random.nextInt(3), "g" + random.nextInt(5));
          default ->
              LogBackupTest.segment(
                  random.nextInt(2), first, first + 10L * random.nextInt(9), random.nextInt(2));
        };
    boolean imports = command.hasImportBatches() || command.hasImportOffsets();
    return command.setPartitionId((imports ? new PartitionId(8, 0) : P0).toLong()).build();
  }

  private static List<RaftGroupCommand> history(long seed) {
    Random random = new Random(seed);
    Map<Integer, Integer> next = new TreeMap<>();
    List<RaftGroupCommand> entries = new ArrayList<>();
    long timeMs = 1_000_000;
    for (int i = 0; i < ENTRIES; i++) {
      timeMs += random.nextInt(20) == 0 ? Producers.STEP_MS_MAX : random.nextInt(20) - 5;
      entries.add(
          switch (random.nextInt(11)) {
            case 0 -> Machine.command(timeMs, randomTrim(random, i), randomTrim(random, i));
            case 1, 2 ->
                Machine.command(
                    timeMs, randomOffsetCommand(random, i), randomOffsetCommand(random, i));
            case 3 ->
                Machine.command(
                    timeMs,
                    randomBackupCommand(random, i),
                    randomBackupCommand(random, i),
                    randomBackupCommand(random, i));
            case 4 -> randomWork(random, i, timeMs);
            default -> randomEntry(random, next, timeMs);
          });
    }
    return entries;
  }

  @Test
  void replicasAreEqualByteForByte() {
    Seeds.some(3)
        .forEach(
            seed -> {
              Machine one = new Machine();
              Machine other = new Machine();
              for (RaftGroupCommand entry : history(seed)) {
                assertThat(one.apply(entry)).as("seed " + seed).isEqualTo(other.apply(entry));
              }
              assertThat(StoreRows.of(one.store))
                  .as("seed " + seed)
                  .isEqualTo(StoreRows.of(other.store));
              assertThat(one.heard).isEqualTo(other.heard);
            });
  }

  @Test
  void reopeningAtAnyPointChangesNothing() {
    Seeds.some(3)
        .forEach(
            seed -> {
              Machine lived = new Machine();
              Machine reopened = new Machine();
              Random random = new Random(~seed);
              for (RaftGroupCommand entry : history(seed)) {
                if (random.nextInt(5) == 0) {
                  reopened.reopen();
                }
                assertThat(reopened.apply(entry)).as("seed " + seed).isEqualTo(lived.apply(entry));
              }
              assertThat(StoreRows.of(reopened.store))
                  .as("seed " + seed)
                  .isEqualTo(StoreRows.of(lived.store));
            });
  }

  /**
   * The log holds what was answered as appended and not trimmed, in order, without a hole, and
   * nothing else.
   */
  @Test
  void theLogHoldsExactlyWhatWasAcknowledged() {
    Seeds.some(3).forEach(LogPropertiesTest::logHoldsWhatWasAcknowledged);
  }

  private static void logHoldsWhatWasAcknowledged(long seed) {
    Machine machine = new Machine();
    Map<PartitionId, TreeMap<Long, EventBatch>> model =
        Map.of(P0, new TreeMap<>(), P1, new TreeMap<>());
    Map<PartitionId, Long> starts = new TreeMap<>();
    for (RaftGroupCommand entry : history(seed)) {
      RaftGroupOutcome outcome = machine.apply(entry);
      for (int i = 0; i < entry.getCommandsCount(); i++) {
        PartitionCommand command = entry.getCommands(i);
        PartitionId partition = PartitionId.of(command.getPartitionId());
        TreeMap<Long, EventBatch> log = model.getOrDefault(partition, new TreeMap<>());
        AppendOutcome response = outcome.getOutcomes(i);
        if (!command.hasAppend() && !command.hasTrim()) {
          continue; // CommittedOffsetsTest and LogBackupTest cover these.
        }
        if (command.hasTrim()) {
          long start = starts.getOrDefault(partition, 0L);
          long upTo = command.getTrim().getUpToOffset();
          boolean refused = upTo < 0 || upTo > end(log);
          assertThat(response.getError() != ErrorReason.ERROR_REASON_UNSPECIFIED)
              .isEqualTo(refused);
          starts.put(partition, refused ? start : Math.max(start, upTo));
          assertThat(response.getLogStartOffset()).isEqualTo(starts.get(partition));
        } else if (response.getDuplicate()) {
          assertThat(log).containsKey(response.getFirstOffset());
          assertThat(log.get(response.getFirstOffset()))
              .extracting(EventBatch::getEventCount)
              .isEqualTo(command.getAppend().getBatch().getEventCount());
        } else if (response.getError() == ErrorReason.ERROR_REASON_UNSPECIFIED) {
          assertThat(response.getFirstOffset()).as("seed " + seed).isEqualTo(end(log));
          log.put(response.getFirstOffset(), command.getAppend().getBatch());
        }
      }
    }
    model.forEach(
        (partition, log) -> {
          long start = starts.getOrDefault(partition, 0L);
          assertReads(machine, partition, log, start, seed);
        });
  }

  private static long end(NavigableMap<Long, EventBatch> log) {
    return log.isEmpty() ? 0 : log.lastKey() + log.lastEntry().getValue().getEventCount();
  }

  private static void assertReads(
      Machine machine,
      PartitionId partition,
      NavigableMap<Long, EventBatch> log,
      long start,
      long seed) {
    LogReader reader = machine.reader(partition);
    PartitionState state = reader.state();
    assertThat(state.getNextOffset()).isEqualTo(end(log));
    assertThat(state.getLogStartOffset()).isEqualTo(start);
    NavigableMap<Long, EventBatch> kept =
        start == end(log) ? new TreeMap<>() : log.tailMap(log.floorKey(start), true);
    assertThat(reader.read(start, end(log), Integer.MAX_VALUE))
        .as("seed " + seed)
        .extracting(StoredBatch::getBatch)
        .containsExactlyElementsOf(kept.values());
    assertThat(rows(machine, partition)).hasSize(kept.size());
    assertThat(reader.digest(start, end(log), Long.MAX_VALUE, HeapCharge.NONE))
        .as("seed " + seed)
        .extracting(LogDigest::corrupt, LogDigest::bytes)
        .containsExactly("", state.getStoredBytes());
    for (long offset = start; offset < end(log); offset++) {
      assertThat(reader.read(offset, end(log), 1).get(0).getBaseOffset())
          .as("seed " + seed)
          .isEqualTo(log.floorKey(offset));
    }
  }

  private static List<String> rows(Machine machine, PartitionId partition) {
    String prefix = HexFormat.of().toHexDigits(KeyPrefix.first(partition).number());
    return StoreRows.of(machine.store, Table.EVENTS).stream()
        .filter(row -> row.startsWith("EVENTS " + prefix))
        .toList();
  }
}
