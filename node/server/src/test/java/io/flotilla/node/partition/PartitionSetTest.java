package io.flotilla.node.partition;

import static io.flotilla.junit.Timeouts.SOON;
import static io.flotilla.junit.Waits.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import io.flotilla.node.cleanup.LogCleaner;
import io.flotilla.node.core.StoreRows;
import io.flotilla.node.core.log.CarriedPartitions;
import io.flotilla.node.core.log.EventLog;
import io.flotilla.node.core.metadata.ImageBuilder;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.model.ManualTime;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.TrustedTime;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.nodes.fixture.LogLines;
import io.flotilla.proto.state.v1.BackupState;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Partitions take events, follow the metadata, and leave nothing behind. */
class PartitionSetTest extends PartitionSetFixture {
  @Test
  void whatIsAppendedCanBeReadAndWaitersAreSignalled() throws Exception {
    publishMetadata(topic(true));
    Partition orders = led();
    CountDownLatch signalled = new CountDownLatch(1);
    orders.open(0, Isolation.READ_COMMITTED, "").await(signalled::countDown);

    assertThat(orders.append(batch("a"), "")).succeedsWithin(SOON);

    assertThat(signalled.await(10, TimeUnit.SECONDS)).isTrue();
    assertThat(orders.open(0, Isolation.READ_COMMITTED, "").next(1).batches()).hasSize(1);
    assertThat(orders.open(0, Isolation.READ_COMMITTED, "").next(1).nextOffset()).isEqualTo(1);
    assertThat(orders.end()).succeedsWithin(SOON).isEqualTo(1L);
  }

  private static final long HOUR_MS = 3_600_000;

  /** Retention of an hour, over three replicas of which the others' clocks are given. */
  private LogCleaner hourly(Map<Integer, Long> others, long hereMs) {
    RaftGroupInfo group =
        new RaftGroupInfo(1000, List.of("1.aa", "2.bb", "3.cc"), List.of(ORDERS), 1, 1);
    MetadataImage three = with(image, group);
    StoredTopicSettings hour =
        StoredTopicSettings.newBuilder().setRetentionMs(HOUR_MS).setRetentionBytes(-1).build();
    return new LogCleaner(
        partitions,
        () -> three,
        () -> hour,
        new TrustedTime(1, new ManualTime(hereMs), () -> others),
        () -> "");
  }

  @Test
  void checksThatOvertakeATrimDoNotCountItsEventsAgain() throws Exception {
    publishMetadata(topic(true));
    assertThat(led().append(batch("a"), "")).succeedsWithin(SOON);
    long later = System.currentTimeMillis() + 2 * HOUR_MS;

    try (LogLines log = LogLines.of("io.flotilla.node.cleanup", Level.INFO);
        LogCleaner cleaner = hourly(Map.of(2, later, 3, later), later)) {
      for (int i = 0; i < 20; i++) {
        cleaner.check();
      }
      eventually(() -> !log.all().isEmpty());
      assertThat(log.all()).singleElement().asString().endsWith("removed=1");
    }
  }

  @Test
  void retentionFollowsTheMajorityOfClocksNotOneThatJumps() throws Exception {
    publishMetadata(topic(true));
    Partition orders = led();
    assertThat(orders.append(batch("a"), "")).succeedsWithin(SOON);
    long now = System.currentTimeMillis();

    for (Map<Integer, Long> others :
        List.of(Map.of(2, now, 3, now), Map.of(2, now), Map.<Integer, Long>of())) {
      try (LogCleaner cleaner = hourly(others, now + 2 * HOUR_MS)) {
        cleaner.check();
      }
    }
    assertThat(orders.append(batch("b"), "")).succeedsWithin(SOON);
    assertThat(orders.logStartOffset()).isZero();

    try (LogCleaner cleaner = hourly(Map.of(2, now + 2 * HOUR_MS, 3, now), now + 3 * HOUR_MS)) {
      cleaner.check();
    }
    eventually(() -> orders.logStartOffset() == 2);
    assertThat(orders.state().getStoredBytes()).isZero();
  }

  @Test
  void readersNeedNoWriteIfARecoveryHasLostTheEndOfARestore() throws Exception {
    publishMetadata(topic(true));
    assertThat(led().append(batch("a"), "")).succeedsWithin(SOON);
    try (WriteBatch rows = store.newBatch()) {
      EventLog log = EventLog.open(store, ORDERS);
      PartitionState.Builder importing = log.state().toBuilder();
      importing.getImportedBuilder().setFirstUndecidedOffset(0);
      log.put(importing, rows);
      store.commit(rows);
    }
    store.flush();
    restart();
    Partition orders = led();
    assertThat(orders.bounds().stable()).isZero();

    try (LogCleaner cleaner = hourly(Map.of(), System.currentTimeMillis())) {
      cleaner.check();
    }

    eventually(() -> orders.bounds().stable() == 1);
  }

  /** Use case: a node's clock was 400 days ahead once. */
  @Test
  void appendTimesAreRightAgainAfterAClockThatWasAhead() throws Exception {
    publishMetadata(topic(true));
    Partition orders = led();
    long wrong = orders.append(batch("a"), "").get(10, TimeUnit.SECONDS).appendTimeMs();
    long now = wrong - 9_600 * HOUR_MS;
    Map<Integer, Long> others = Map.of(2, now, 3, now);

    try (LogCleaner cleaner = hourly(others, wrong)) {
      cleaner.check(); // This node's clock is ahead, so more appends would get its time.
    }
    assertThat(orders.state().getLastAppendTimeUnixMs()).isEqualTo(wrong);
    try (LogCleaner cleaner = hourly(others, now)) {
      cleaner.check();
      eventually(() -> orders.state().getLastAppendTimeUnixMs() == now);
    }
  }

  @Test
  void manySmallAppendsShareFewEntries() throws Exception {
    publishMetadata(topic(true));
    Partition orders = led();
    long before = orders.status().appliedIndex();

    List<CompletableFuture<Appended>> all = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      all.add(orders.append(batch("event " + i), ""));
    }
    for (int i = 0; i < all.size(); i++) {
      assertThat(all.get(i))
          .succeedsWithin(SOON)
          .extracting(Appended::firstOffset)
          .isEqualTo(i + 0L);
    }

    assertThat(orders.status().appliedIndex() - before).isLessThan(500);
  }

  @Test
  void aLeaderWithOlderMetadataThanTheLastBackupBeforeADeletionTakesNoEvent() {
    publishMetadata(backedUp(2));
    Partition orders = led();
    PartitionCommand.Builder begin = PartitionCommand.newBuilder().setPartitionId(ORDERS.toLong());
    begin.getBeginBackupBuilder().setRun(1).setClosedRevision(3).getCycleBuilder().setNumber(1);
    assertThat(orders.propose(begin.build(), "")).succeedsWithin(SOON);

    assertThat(orders.append(batch("late"), "")).failsWithin(SOON);

    publishMetadata(backedUp(4)); // The deletion has failed, and the topic is open again.
    assertThat(orders.append(batch("a"), "")).succeedsWithin(SOON);
    assertThat(orders.bounds().end()).isOne();
  }

  /** The backup would lack that event. */
  @Test
  void aDeletedTopicTakesNoEventEvenBeforeItsPartitionsAreClosed() {
    publishMetadata(topic(true));
    Partition orders = led();

    image = topic(false);

    assertThat(orders.append(batch("late"), "")).failsWithin(SOON);
    assertThat(orders.bounds().end()).isZero();
  }

  @Test
  void aDeletedTopicLeavesNothingBehind() throws Exception {
    publishMetadata(topic(true));
    Partition orders = led();
    assertThat(orders.append(batch("a"), "")).succeedsWithin(SOON);

    publishMetadata(topic(false));

    eventually(() -> CarriedPartitions.all(store).isEmpty());
    assertThat(orders.closed()).isTrue();
    assertThat(partitions.get(ORDERS)).isNull();
    eventually(() -> raft.groups().isEmpty());
  }

  @Test
  void aTopicDeletedWhileTheNodeWasDownIsSweptAfterwards() throws Exception {
    publishMetadata(topic(true));
    assertThat(led().append(batch("a"), "")).succeedsWithin(SOON);

    image = topic(false);
    restart();

    eventually(() -> CarriedPartitions.all(store).isEmpty());
    eventually(() -> raft.groups().isEmpty());
    for (Table table :
        List.of(Table.EVENTS, Table.TIMES, Table.MARKS, Table.PRODUCERS, Table.PARTITIONS)) {
      assertThat(StoreRows.of(store, table)).as("%s", table).isEmpty();
    }
  }

  @Test
  void thoseWhoWaitForAPartitionAreSignalledWhenItOpens() {
    publishMetadata(sharing(2, 1));
    Partition orders = led();
    assertThat(orders.append(batch("a"), "")).succeedsWithin(SOON); // The election is over.
    assertThat(orders.replica().awaitChange(() -> 1)).as("without a change").succeedsWithin(SOON);
    var signal = requireNonNull(orders.replica().awaitChange(() -> HOUR_MS));
    var opened = signal.thenApply(changed -> partitions.get(new PartitionId(2, 0)) != null);

    publishMetadata(sharing(3, 1, 2));

    assertThat(opened).succeedsWithin(SOON).isEqualTo(true);
  }

  @Test
  void aTopicLeavesItsGroupAndTheOtherTopicsStayIntact() throws Exception {
    PartitionId other = new PartitionId(2, 0);
    publishMetadata(sharing(2, 1, 2));
    Partition orders = led();
    assertThat(orders.append(batch("a"), "")).succeedsWithin(SOON);
    assertThat(led(other).append(batch("b"), "")).succeedsWithin(SOON);

    publishMetadata(sharing(3, 2));
    await()
        .atMost(SOON)
        .until(() -> CarriedPartitions.all(store).get(1000L), List.of(other)::equals);
    assertThat(orders.closed()).isTrue();

    image = sharing(2, 1, 2); // The view of a node whose metadata has not caught up.
    restart();
    assertThat(led(other).open(0, Isolation.READ_COMMITTED, "").next(1).nextOffset()).isEqualTo(1);
    publishMetadata(sharing(3, 2));
    eventually(() -> partitions.get(ORDERS) == null);
    assertThat(CarriedPartitions.all(store).get(1000L)).containsExactly(other);
    assertThat(led(other).append(batch("c"), "")).succeedsWithin(SOON);
  }

  @Test
  void metadataOlderThanAMoveRemovesNoReplicaUntilTheNodeHasCaughtUp() throws Exception {
    raft.addGroup(1000, List.of()); // A replica that is moving here, and has no vote yet.
    image = with(topic(true), new RaftGroupInfo(1000, List.of("2.bb"), List.of(ORDERS), 2, 1));
    restart();

    AtomicInteger passes = new AtomicInteger();
    partitions.leaveWhen(() -> {
      passes.incrementAndGet();
      return false;
    });
    // Each call queues a pass. With metadataChanged, the first would put its removals off.
    partitions.resume(1000);
    partitions.resume(1000);
    await("the first pass has ended").atMost(SOON).until(() -> passes.get() >= 2);
    assertThat(raft.groups()).containsExactly(1000L);

    partitions.leaveWhen(() -> true); // Now the same metadata means that the move was given up.
    partitions.metadataChanged();
    eventually(() -> raft.groups().isEmpty());
  }

  @Test
  void metadataOlderThanAGroupNeverRemovesIt() throws Exception {
    publishMetadata(topic(true));
    assertThat(led().append(batch("a"), "")).succeedsWithin(SOON);

    // The view of a node whose metadata has not caught up: the ids are not assigned yet.
    image =
        new MetadataImage(
            1, topic(true).nodes(), new TreeMap<>(), Map.of(), new TreeMap<>(), 1, 1000);
    restart();
    partitions.metadataChanged();
    eventually(() -> raft.replica(1000) != null);
    publishMetadata(topic(true));

    assertThat(led().open(0, Isolation.READ_COMMITTED, "").next(1).batches()).hasSize(1);
  }

  private MetadataImage backedUp(long revision) {
    MetadataImage base = topic(true);
    return new ImageBuilder(base)
        .revision(revision)
        .featureLevel(3)
        .backup(BackupState.newBuilder().setRun(1).setRunning(true).build())
        .build();
  }
}
