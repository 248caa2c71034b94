package io.flotilla.node.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.metrics.NodeMeters;
import io.flotilla.node.metrics.TrafficMeters;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.ManualTime;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.Compact;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.RaftGroupCommand;
import io.flotilla.proto.state.v1.RaftGroupOutcome;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.EventBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a batch waits, and which batches share a Raft entry. The test fakes the log. */
class GroupCommitterTest {

  private static final PartitionId PARTITION = new PartitionId(1, 0);
  private static final int ENTRY_BYTES_MAX = 4 << 20;
  private static final int IN_FLIGHT_MAX = 2;

  /** A proposed entry, and the log's eventual response. */
  private record Entry(RaftGroupCommand command, CompletableFuture<ByteString> response) {

    int batches() {
      return command.getCommandsCount();
    }

    /** The offsets are the producer's sequences, so that each batch can be told from the others. */
    void applied() {
      RaftGroupOutcome.Builder outcome = RaftGroupOutcome.newBuilder();
      command
          .getCommandsList()
          .forEach(one ->
              outcome.addOutcomes(
                  AppendOutcome.newBuilder().setFirstOffset(one.getAppend().getFirstSequence())));
      response.complete(outcome.build().toByteString());
    }
  }

  @AutoClose private final NodeMeters meters = new NodeMeters();
  private final List<Entry> log = new ArrayList<>();
  private final ManualTime time = new ManualTime();
  private final TreeMap<Long, List<Runnable>> timers = new TreeMap<>();
  private long roundTripMs;
  private double cpuLoad;
  private final List<CompletableFuture<AppendOutcome>> responses = new ArrayList<>();

  private boolean closed;
  private int sequence;
  private final CommitDelay delay = new CommitDelay(time, () -> cpuLoad, () -> roundTripMs);
  private final TrafficMeters traffic = new TrafficMeters(meters, 1, new ManualTime());
  private GroupCommitter committer = newGroup();

  private GroupCommitter newGroup() {
    return new GroupCommitter(
        this::propose,
        time,
        delay,
        this::after,
        ENTRY_BYTES_MAX,
        IN_FLIGHT_MAX,
        traffic,
        FeatureLevel::newest);
  }

  private void after(long nanos, Runnable task) {
    if (nanos == 0) {
      task.run();
    } else {
      timers.computeIfAbsent(time.nanos() + nanos, any -> new ArrayList<>()).add(task);
    }
  }

  private void pass(long ms) {
    time.pass(Duration.ofMillis(ms));
    while (!timers.isEmpty() && timers.firstKey() <= time.nanos()) {
      timers.pollFirstEntry().getValue().forEach(Runnable::run);
    }
  }

  private CompletableFuture<ByteString> propose(ByteString entry) {
    if (closed) {
      throw new IllegalStateException("the log is closed");
    }
    try {
      log.add(new Entry(RaftGroupCommand.parseFrom(entry), new CompletableFuture<>()));
      return log.get(log.size() - 1).response();
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private void append(int bytes) {
    append(PARTITION, bytes);
  }

  private void append(PartitionId partition, int bytes) {
    EventBatch batch =
        EventBatch.newBuilder().setPayload(ByteString.copyFrom(new byte[bytes])).build();
    submit(
        partition,
        PartitionCommand.newBuilder()
            .setAppend(AppendBatch.newBuilder().setBatch(batch).setFirstSequence(sequence++)));
  }

  private void submit(PartitionId partition, PartitionCommand.Builder command) {
    responses.add(committer.submit(command.setPartitionId(partition.toLong()).build(), () -> null));
  }

  private List<Integer> entries() {
    return log.stream().map(Entry::batches).toList();
  }

  /** For one period, so many groups have a batch in flight all the time. */
  private void load(int groups, int bytes, long entryMs) {
    for (long end = time.nanos() + CommitDelay.PERIOD_NANOS; time.nanos() - end < 0; ) {
      for (int i = 0; i < groups; i++) {
        committer = newGroup();
        append(bytes);
      }
      pass(entryMs);
      log.forEach(Entry::applied);
      log.clear();
    }
    responses.clear();
  }

  @Test
  void onABusyMachineAllGroupsProposeAtTheSameTick() {
    cpuLoad = 1;
    load(3, 100, 5);
    append(100);
    pass(4);
    append(100);
    committer = newGroup();
    append(100);
    pass(5);
    assertThat(entries()).isEmpty();
    pass(1);
    assertThat(entries()).containsExactly(2, 1);
  }

  @Test
  void theDelayHasALimitAndEndsWithTheLoad() {
    cpuLoad = 1;
    load(3, 100, 1_000);
    append(100);
    assertThat(entries()).isEmpty();
    pass(Duration.ofNanos(CommitDelay.NANOS_MAX).toMillis());
    log.get(0).applied();
    pass(1_000);
    append(100);
    assertThat(entries()).containsExactly(1, 1);
  }

  @Test
  void enoughBytesEndTheDelay() {
    cpuLoad = 1;
    load(3, 100, 5);
    append(100);
    append(CommitDelay.BYTES_MAX);
    assertThat(entries()).containsExactly(2);
  }

  @Test
  void barriersAndCompactionAreNotDelayed() {
    cpuLoad = 1;
    load(3, 100, 5);
    append(100);
    var unused = committer.barrier();
    log.get(0).applied();
    submit(PARTITION, PartitionCommand.newBuilder().setCompact(Compact.getDefaultInstance()));
    assertThat(entries()).containsExactly(1, 1);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({"one publisher,1,1,100", "idle processors,0.3,20,100", "large entries,1,3,100000"})
  void nobodyIsDelayedWith(String what, double cpu, int groups, int bytes) {
    cpuLoad = cpu;
    load(groups, bytes, 5);
    append(100);
    assertThat(entries()).as(what).containsExactly(1);
  }

  @Test
  void betweenDistantNodesEntriesAreSpreadOverTheRoundTripAndKeepTheirOrder() {
    roundTripMs = 60;
    load(1, 100, 64);
    for (int i = 0; i < 20; i++) {
      append(100);
      pass(4);
    }
    assertThat(entries()).containsExactly(1, 1, 2, 2, 2, 2, 2, 2);
    for (int i = 0; i <= CommitDelay.PIPELINED_MAX; i++) {
      log.get(i).applied();
    }
    assertThat(responses).allMatch(CompletableFuture::isDone);
    assertThat(log.stream().flatMap(entry -> entry.command.getCommandsList().stream()))
        .map(one -> one.getAppend().getFirstSequence())
        .isSorted();
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 20})
  void entriesThatMostlyWaitForTheNodesAreNotPipelined(long networkMs) {
    roundTripMs = networkMs;
    load(1, 100, 64);
    append(100);
    append(100);
    pass(50);
    assertThat(entries()).containsExactly(1);
  }

  @Test
  void pipeliningBeginsEvenIfTheQueueIsNeverEmpty() {
    roundTripMs = 60;
    delay.applied(0, Duration.ofMillis(64).toNanos());
    time.pass(Duration.ofNanos(CommitDelay.PERIOD_NANOS));
    assertThat(delay.pipeliningGapNanos()).isPositive();
  }

  @Test
  void theBatchesOfOneRequestShareAnEntry() {
    try (Budget budget = new Budget(new Budget.Limits(1 << 20, 4, 1, 2), meters, time)) {
      budget
          .unlimited("a request", () -> {})
          .execute(() -> {
            append(100);
            append(new PartitionId(1, 1), 100);
          });
    }
    assertThat(entries()).containsExactly(2);
  }

  @Test
  void anIdleTopicDoesNotLimitTheEntriesOfABusyOne() {
    committer.shared(true);
    append(new PartitionId(2, 0), 100);
    append(60_000);
    time.pass(Duration.ofNanos(GroupCommitter.CONTENDED_NANOS));
    for (int i = 0; i < 10; i++) {
      append(60_000);
    }
    assertThat(entries()).containsExactly(1, 9);
  }

  @Test
  void theFirstBatchIsProposedAtOnceAndLaterOnesShareAnEntry() {
    append(100);
    assertThat(entries()).containsExactly(1);

    append(100);
    append(100);
    append(100);
    assertThat(entries()).as("an entry is in flight").containsExactly(1);

    log.get(0).applied();
    assertThat(entries()).as("it is applied").containsExactly(1, 3);

    log.get(1).applied();
    assertThat(responses)
        .extracting(one -> one.join().getFirstOffset())
        .containsExactly(0L, 1L, 2L, 3L);
  }

  @Test
  void enoughForALargeEntryDoesNotWaitUnlessTooManyAreInFlight() {
    append(100);
    append(GroupCommitter.ENTRY_BYTES_MIN);
    assertThat(entries()).containsExactly(1, 1);

    append(GroupCommitter.ENTRY_BYTES_MIN);
    assertThat(entries()).as("two are in flight, which is the most").containsExactly(1, 1);

    log.get(0).applied();
    assertThat(entries()).containsExactly(1, 1, 1);
  }

  @Test
  void whatDoesNotFitIntoAnEntryGoesWithTheNextOne() {
    int half = ENTRY_BYTES_MAX / 2 - 1_000;
    append(half);
    append(half);
    append(half);
    append(half);
    append(half);
    assertThat(entries()).as("two are in flight, which is the most").containsExactly(1, 1);

    log.get(0).applied();
    assertThat(entries()).containsExactly(1, 1, 2);

    log.get(1).applied();
    assertThat(entries()).containsExactly(1, 1, 2, 1);
  }

  private List<Long> partitions(int entry) {
    return log.get(entry).command().getCommandsList().stream()
        .map(PartitionCommand::getPartitionId)
        .toList();
  }

  @Test
  void aQuietPartitionGoesWithTheNextEntryHoweverMuchABusyOneHas() {
    committer.shared(true);
    PartitionId quiet = new PartitionId(2, 0);
    append(quiet, 100);
    for (int i = 0; i < 40; i++) {
      append(60_000);
    }
    assertThat(entries()).as("what is in flight is little").containsExactly(1, 4);
    append(quiet, 100);

    log.get(0).applied();
    assertThat(partitions(2)).hasSizeBetween(4, 5).contains(quiet.toLong());

    log.get(1).applied();
    assertThat(partitions(3)).containsOnly(PARTITION.toLong());
  }

  @Test
  void busyPartitionsShareAnEntryByBytes() {
    append(100);
    PartitionId many = new PartitionId(2, 0);
    for (int i = 0; i < 300; i++) {
      append(many, 1_000);
    }
    append(150_000);
    append(150_000);
    log.get(0).applied();
    assertThat(partitions(1).subList(0, 200))
        .as("one of 150,000 bytes for each 150 of a thousand")
        .filteredOn(partition -> partition == PARTITION.toLong())
        .hasSize(1);
  }

  @Test
  void aCompactionStepCountsTheBytesItReadsBecauseTheGroupWaitsForIt() {
    append(100);
    Compact step = Compact.newBuilder().setBytesMax(ENTRY_BYTES_MAX / 2 - 1_000).build();
    for (int partition = 0; partition < 3; partition++) {
      submit(new PartitionId(1, partition), PartitionCommand.newBuilder().setCompact(step));
    }
    log.get(0).applied();
    assertThat(entries()).containsExactly(1, 1, 2);
  }

  @Test
  void callersOfABarrierShareAnEntry() {
    CompletableFuture<Void> first = committer.barrier();
    CompletableFuture<Void> second = committer.barrier();
    CompletableFuture<Void> third = committer.barrier();
    assertThat(entries()).containsExactly(0);

    log.get(0).applied();
    assertThat(first).isCompleted();
    assertThat(second).as("asked after that entry was proposed").isNotDone();

    log.get(1).applied();
    assertThat(List.of(second, third)).allMatch(CompletableFuture::isDone);
    assertThat(log).hasSize(2);
  }

  @Test
  void aBarrierBehindAPartitionWaitsForBatchesThatDoNotFitIntoTheNextEntry() {
    for (int i = 0; i < IN_FLIGHT_MAX + 2; i++) {
      append(ENTRY_BYTES_MAX * 3 / 4);
    }
    CompletableFuture<Void> barrier = committer.barrierBehind(PARTITION.toLong());

    for (int i = 0; !responses.getLast().isDone(); i++) {
      assertThat(barrier).isNotDone();
      log.get(i).applied();
    }
    log.getLast().applied();
    assertThat(barrier).isCompleted();
  }

  @Test
  void aRefusedEntryRefusesItsBatchesAndTheNextOnesGoOn() {
    append(100);
    append(100);

    log.get(0).response().completeExceptionally(new IllegalStateException("the log is closed"));
    assertThatThrownBy(responses.get(0)::join)
        .cause()
        .isInstanceOfSatisfying(
            FlotillaException.class,
            why -> assertThat(why.reason()).isEqualTo(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN));

    log.get(1).applied();
    assertThat(responses.get(1).join().getFirstOffset()).isEqualTo(1);
  }

  @Test
  void aLogThatTakesNoEntryRefusesItsBatchesAndTheNextOnesGoOn() {
    closed = true;
    append(100);
    assertThat(responses.get(0)).isCompletedExceptionally();

    closed = false;
    append(100);
    log.get(0).applied();
    assertThat(responses.get(1)).isCompleted();
  }

  @Test
  void largeBatchesOfSeveralTopicsAreNotPipelinedLikeSmallOnes() {
    roundTripMs = 60;
    load(1, 100, 64);
    committer.shared(true);
    for (int i = 0; i < CommitDelay.PIPELINED_MAX; i++) {
      append(new PartitionId(1 + i % 2, 0), 900_000);
      pass(10);
    }
    assertThat(entries()).hasSize(5);
  }
}
