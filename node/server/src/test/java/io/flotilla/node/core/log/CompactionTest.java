package io.flotilla.node.core.log;

import static io.flotilla.node.core.log.Machine.P0;
import static io.flotilla.node.core.log.Machine.P1;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.core.StoreRows;
import io.flotilla.node.model.HeapCharge;
import io.flotilla.node.store.Table;
import io.flotilla.proto.state.v1.Compact;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests each of Kafka's guarantees for log compaction. */
class CompactionTest extends CompactedLog {
  @Test
  void theLastEventOfEachKeyStaysWithItsOffsetAndOrder() {
    append("a=1", "b=1", "a=2");
    append("c=1", "b=2");
    append("a=3");

    compact(6);

    assertThat(log()).containsExactly("3 c=1", "4 b=2", "5 a=3");
    assertThat(machine.reader(P0).state().getNextOffset()).isEqualTo(6);
    assertThat(machine.reader(P0).state().getCompaction().getRemovedEvents()).isEqualTo(3);
  }

  @Test
  void allEventsAfterTheCompactedPartRemain() {
    append("a=1");
    append("a=2");
    append("a=3", "a=4");

    compact(2);

    assertThat(log()).containsExactly("1 a=2", "2 a=3", "3 a=4");
  }

  @Test
  void aBatchThatReachesBeyondTheBoundIsNotTouched() {
    append("a=1");
    append("a=2", "a=3");

    compact(2);

    assertThat(log()).containsExactly("0 a=1", "1 a=2", "2 a=3");
  }

  @Test
  void aTombstoneRemovesItsKeyAndIsRemovedAfterItsGracePeriod() {
    append("a=1", "b=1");
    append("a");

    compact(3);
    assertThat(log()).containsExactly("1 b=1", "2 a");

    nowMs += GRACE_MS - 1;
    compact(3);
    assertThat(log()).containsExactly("1 b=1", "2 a");

    nowMs += 1;
    compact(3);
    assertThat(log()).containsExactly("1 b=1");
    assertThat(StoreRows.of(machine.store, Table.KEYS)).hasSize(1);
    assertThat(StoreRows.of(machine.store, Table.TOMBSTONES)).isEmpty();
  }

  @Test
  void aStepCountsTheUncompressedSizeOfItsBatches() {
    String large = "x".repeat(Compaction.BYTES_MIN);
    for (String key : List.of("a", "b", "c")) {
      List<Event> events = List.of(event(key + "=" + large), event(key + "=" + large));
      machine.append(
          P0, Machine.anonymous(BatchCodec.encode(events, Compression.COMPRESSION_ZSTD)));
    }
    Compact step = command(6).toBuilder().setBytesMax(Compaction.BYTES_MIN).build();

    assertThat(apply(step)).isTrue();
    assertThat(machine.reader(P0).state().getCompaction().getIndexedOffset()).isEqualTo(2);

    assertThat(apply(step)).isTrue();
    assertThat(apply(step)).isTrue();
    assertThat(machine.reader(P0).state().getCompaction().getRemovedEvents()).isEqualTo(1);
  }

  @Test
  void aStepWritesNoEventsThatEarlierStepsHaveSuperseded() {
    String[] same = new String[10_000];
    Arrays.fill(same, "same=1");
    for (String key : List.of("a", "b", "c")) {
      same[0] = key + "=1";
      append(same);
    }
    append("a=2", "b=2", "c=2");
    append("large=" + "x".repeat(Compaction.BYTES_MIN), "a=3");
    append("last=1");
    Compact step = command(30_006).toBuilder().setBytesMax(Compaction.BYTES_MIN).build();
    for (int i = 0; i < 3; i++) {
      assertThat(apply(step)).isTrue();
    }

    assertThat(apply(step)).isTrue();
    assertThat(machine.writtenBytes).isLessThan(1_000);

    compact(30_006);
    assertThat(log()).hasSize(6);
    assertThat(machine.reader(P0).state().getCompaction().getSupersededEvents()).isZero();
  }

  @Test
  void anEntryPostponesItsOtherStepsAfterALargeBatch() {
    append("a=" + "x".repeat(Compaction.BYTES_MAX));
    machine.append(P1, batch("a=1", "a=2"));
    var other = compaction(command(2)).toBuilder().setPartitionId(P1.toLong()).build();

    var both = machine.apply(Machine.command(nowMs, compaction(command(1)), other));

    assertThat(both.getOutcomes(1).getMore()).isTrue();
    assertThat(machine.reader(P1).state().getCompaction().getRemovedEvents()).isZero();
    machine.apply(Machine.command(nowMs, other));
    assertThat(machine.reader(P1).state().getCompaction().getRemovedEvents()).isEqualTo(1);
  }

  @Test
  void aDigestCountsTheUncompressedSizeOfCompactedBatches() {
    for (String key : List.of("a", "b", "c")) {
      List<Event> events = List.of(event(key + "=1"), event(key + "=" + "x".repeat(1_000_000)));
      machine.append(
          P0, Machine.anonymous(BatchCodec.encode(events, Compression.COMPRESSION_ZSTD)));
    }
    compact(6);

    assertThat(machine.reader(P0).digest(0, 6, 500_000, HeapCharge.NONE).reachedOffset())
        .isEqualTo(2);
  }

  @Test
  void longKeysAreToldApartButNotStoredAgain() {
    String begin = "k".repeat(60_000);
    append(begin + "a=1", begin + "b=1", begin + "c=1");
    append(begin + "a=2", begin + "c");

    compact(5);
    for (Table table : List.of(Table.KEYS, Table.TOMBSTONES)) {
      assertThat(StoreRows.of(machine.store, table).toString().length()).isLessThan(1_000);
    }

    nowMs += GRACE_MS;
    compact(5);
    assertThat(log()).map(event -> event.replace(begin, "")).containsExactly("1 b=1", "3 a=2");
  }

  @Test
  void anEmptyValueIsNoTombstone() {
    append("a=");
    compact(1);
    nowMs += 2 * GRACE_MS;
    compact(1);

    assertThat(log()).containsExactly("0 a=");
  }

  @Test
  void aKeyThatComesBackAfterItsTombstoneOutlivesIt() {
    append("a=1");
    append("a");
    compact(2);
    append("a=2");
    nowMs += 2 * GRACE_MS;
    compact(3);

    assertThat(log()).containsExactly("2 a=2");
  }

  @Test
  void eventsWithoutAKeyStay() {
    append("=1", "a=1", "=2");
    append("a=2");
    compact(4);

    assertThat(log()).containsExactly("0 =1", "2 =2", "3 a=2");
  }

  @Test
  void aStepDoesBoundedWorkAndSaysThatThereIsMore() {
    for (int i = 0; i < 40; i++) {
      append("a=" + "x".repeat(10_000));
    }
    Compact small = command(40).toBuilder().setBytesMax(1).build();

    assertThat(apply(small)).as("64 KiB of 400 KiB are read").isTrue();
    assertThat(machine.reader(P0).state().getCompaction().getIndexedOffset()).isBetween(6L, 9L);

    int steps = 1;
    while (apply(small)) {
      steps++;
    }
    assertThat(steps).isBetween(6, 40);
    assertThat(log()).hasSize(1);
  }

  @Test
  void readingARemovedOffsetReturnsTheNextExistingOne() {
    append("a=1", "b=1", "a=2");
    append("a=3");
    append("b=2");
    compact(5);

    StoredBatch next = machine.reader(P0).read(1, 5, 1).get(0);
    assertThat(BatchOffsets.of(next, BatchOffsets.indexOf(next, 1))).isEqualTo(3);
  }

  @Test
  void compressedBatchesStayCompressed() {
    List<Event> events = List.of(event("a=1"), event("b=1"), event("a=2"));
    machine.append(P0, Machine.anonymous(BatchCodec.encode(events, Compression.COMPRESSION_ZSTD)));
    compact(3);

    assertThat(log()).containsExactly("1 b=1", "2 a=2");
    assertThat(machine.reader(P0).read(0, 3, 1).get(0).getBatch().getCompression())
        .isEqualTo(Compression.COMPRESSION_ZSTD);
  }

  @Test
  void aLogThatBeginsWithinABatchIsCompactedFromThere() {
    append("a=1", "b=1", "a=2", "a=3");
    trim(1);
    append("a=4");
    compact(5);

    assertThat(log()).containsExactly("0 a=1", "1 b=1", "4 a=4");
    trim(4);
    compact(5);
    assertThat(StoreRows.of(machine.store, Table.KEYS)).as("b was swept").hasSize(1);
  }

  @Test
  void neighboursAreNotTouched() {
    append("a=1");
    machine.append(P1, batch("a=1"));
    append("a=2");
    compact(2);

    assertThat(machine.reader(P1).read(0, 1, 1)).hasSize(1);
    assertThat(log()).containsExactly("1 a=2");
  }

  @Test
  void readersAreGivenNewRowsFromMemoryUntilTheLogIsCompacted() {
    append("a=1");
    append("a=2", "b=1");
    assertThat(machine.announced).containsExactly("t7-0 +0", "t7-0 +1");

    machine.announced.clear();
    machine.apply(Machine.command(nowMs, Machine.of(P0, batch("a=3")), compaction(command(3))));
    assertThat(machine.announced).as("one entry did both").containsExactly("t7-0 compacted");

    machine.announced.clear();
    append("a=4");
    assertThat(machine.announced).isEmpty();
  }

  @Test
  void theRetentionOfTombstonesBeginsWhenTheirValuesAreGone() {
    append(IntStream.range(0, 2_500).mapToObj(key -> key + "=value").toArray(String[]::new));
    compact(2_500);
    append(IntStream.range(0, 2_500).mapToObj(String::valueOf).toArray(String[]::new));
    append("other=1");
    apply(command(5_001).toBuilder().setBytesMax(1).build());
    assertThat(log()).as("the tombstones are indexed, and nothing is removed").hasSize(5_001);

    nowMs += 10 * GRACE_MS;
    machine.reopen();
    compact(5_001);
    assertThat(log()).hasSize(2_501).startsWith("2500 0");

    nowMs += GRACE_MS;
    compact(5_001);
    assertThat(log()).containsExactly("5000 other=1");
  }

  @Test
  void aTrimIntoAGapDeletesTheBatchBeforeIt() {
    append("secret=1");
    append("a=1", "a=2");
    append("a=3");
    compact(4);
    LogReader reader = machine.reader(P0);
    long before = reader.state().getStoredBytes();

    trim(2);

    assertThat(reader.firstKept()).isEqualTo(2);
    assertThat(reader.state().getStoredBytes()).isBetween(1L, before / 2);
    assertThat(reader.read(2, 4, 1_000)).extracting(StoredBatch::getBaseOffset).containsExactly(3L);
  }
}
