package io.flotilla.node.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.config.RaftConfig;
import io.flotilla.node.core.StoreRows;
import io.flotilla.node.core.group.Groups;
import io.flotilla.node.core.log.CarriedPartitions;
import io.flotilla.node.core.log.LogListener;
import io.flotilla.node.core.log.PartitionRaftGroupMachine;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.ManualTime;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import io.flotilla.node.model.TrustedTime;
import io.flotilla.node.raft.RaftConfigs;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.security.NodeSecurity;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.rocks.RocksSettings;
import io.flotilla.node.store.rocks.RocksStore;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.CommitOffset;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The partitions of one node over real Raft and a real store; the metadata is written by hand. */
class PartitionSetTest {

  private static final Duration SOON = Duration.ofSeconds(20);
  private static final PartitionId ORDERS = new PartitionId(1, 0);

  @TempDir Path folder;
  private ClusterNode self = new ClusterNode(1, "127.0.0.1", 1, 1);
  private volatile MetadataImage image = MetadataImage.EMPTY;
  private Store store;
  private RaftHost raft;
  private PartitionSet partitions;

  @BeforeEach
  void start() throws IOException {
    if (self.raftPort() == 1) {
      self = new ClusterNode(1, "127.0.0.1", 1, FreePorts.take());
    }
    store = RocksStore.open(folder.resolve("store"), RocksSettings.defaults(), (what, cause) -> {});
    raft =
        new RaftHost(
            RaftConfig.defaults().at(self.host(), self.raftPort()),
            folder.resolve("raft"),
            RaftConfigs.identity("1.aa"),
            RaftConfigs.addresses(List.of(self)),
            store,
            group ->
                new PartitionRaftGroupMachine(
                    group, store, LogListener.late(() -> partitions), Groups.in(store)),
            RaftConfigs.QUIET,
            NodeSecurity.none());
    partitions =
        new PartitionSet(
            raft,
            store,
            RaftConfig.defaults(),
            PartitionConfig.defaults(),
            BatchLimits.defaults(),
            Time.SYSTEM,
            () -> image);
    raft.start();
    partitions.start();
  }

  @AfterEach
  void close() {
    partitions.close();
    raft.close();
    store.close();
  }

  private void restart() throws IOException {
    close();
    start();
  }

  /** Topic 1 with one partition in group 1000, or what is left when it was deleted. */
  private MetadataImage topic(boolean there) {
    NodeInfo node = new NodeInfo(1, "aa", "127.0.0.1", 1, self.raftPort(), "", "", false, 1, false);
    TopicInfo orders =
        new TopicInfo(
            1, "orders", 1, 0, List.of(1000L), StoredTopicSettings.getDefaultInstance(), List.of());
    RaftGroupInfo group = new RaftGroupInfo(1000, List.of("1.aa"), List.of(ORDERS), 0, 0);
    return new MetadataImage(
        there ? 2 : 3,
        new TreeMap<>(Map.of(1, node)),
        there ? new TreeMap<>(Map.of("orders", orders)) : new TreeMap<>(),
        there ? Map.of(1, orders) : Map.of(),
        there ? new TreeMap<>(Map.of(1000L, group)) : new TreeMap<>(),
        2,
        1001);
  }

  /** Topics 1 and 2, with one partition each, in group 1000. The group is never removed. */
  private MetadataImage sharing(long revision, Integer... topicIds) {
    TreeMap<String, TopicInfo> topics = new TreeMap<>();
    Map<Integer, TopicInfo> byId = new TreeMap<>();
    List<PartitionId> carried = new ArrayList<>();
    for (int id : topicIds) {
      TopicInfo topic =
          new TopicInfo(
              id,
              "topic-" + id,
              1,
              0,
              List.of(1000L),
              StoredTopicSettings.getDefaultInstance(),
              List.of());
      topics.put(topic.name(), topic);
      byId.put(id, topic);
      carried.add(new PartitionId(id, 0));
    }
    RaftGroupInfo group = new RaftGroupInfo(1000, List.of("1.aa"), carried, 0, 0);
    return new MetadataImage(
        revision, topic(true).nodes(), topics, byId, new TreeMap<>(Map.of(1000L, group)), 3, 1001);
  }

  private static MetadataImage with(MetadataImage image, RaftGroupInfo onlyGroup) {
    return new MetadataImage(
        image.revision(),
        image.nodes(),
        image.topics(),
        image.topicsById(),
        new TreeMap<>(Map.of(onlyGroup.group(), onlyGroup)),
        image.nextTopicId(),
        image.nextGroup());
  }

  private void publishMetadata(MetadataImage next) {
    image = next;
    partitions.metadataChanged();
  }

  private Partition led() {
    return led(ORDERS);
  }

  private Partition led(PartitionId id) {
    return await()
        .atMost(SOON)
        .until(() -> partitions.get(id), partition -> partition != null && partition.leads());
  }

  private static AppendBatch batch(String value) {
    Event event =
        Event.newBuilder()
            .setValue(com.google.protobuf.ByteString.copyFromUtf8(value))
            .setTimestampUnixMs(1)
            .build();
    return AppendBatch.newBuilder()
        .setBatch(BatchCodec.encode(List.of(event), Compression.COMPRESSION_NONE))
        .setFirstSequence(-1)
        .build();
  }

  @Test
  void whatIsAppendedCanBeReadAndWaitersAreSignalled() throws Exception {
    publishMetadata(topic(true));
    Partition orders = led();
    CountDownLatch signalled = new CountDownLatch(1);
    orders.awaitBeyond(0, signalled::countDown);

    assertThat(orders.append(batch("a"), "")).succeedsWithin(SOON);

    assertThat(signalled.await(10, TimeUnit.SECONDS)).isTrue();
    assertThat(orders.read(0, 1).batches()).hasSize(1);
    assertThat(orders.read(0, 1).nextOffset()).isEqualTo(1);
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
        partitions, () -> three, hour, new TrustedTime(1, new ManualTime(hereMs), () -> others));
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
    await().atMost(SOON).until(() -> orders.logStartOffset() == 2);
    assertThat(orders.state().getStoredBytes()).isZero();
  }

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
      await().atMost(SOON).until(() -> orders.state().getLastAppendTimeUnixMs() == now);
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
  void tooManyBytesInFlightAreRefusedUntilThereIsRoom() throws Exception {
    publishMetadata(topic(true));
    Partition orders = led();
    AppendBatch large = batch("x".repeat(900_000));
    List<CompletableFuture<Appended>> all = new ArrayList<>();

    CompletableFuture<Appended> refused = orders.append(large, "");
    while (!refused.isCompletedExceptionally()) {
      all.add(refused);
      refused = orders.append(large, "");
    }
    CountDownLatch room = new CountDownLatch(1);
    orders.awaitRoom(large, "", room::countDown);

    assertThatThrownBy(refused::join)
        .cause()
        .isInstanceOfSatisfying(
            FlotillaException.class,
            e -> {
              assertThat(e.reason()).isEqualTo(ErrorReason.ERROR_REASON_THROTTLED);
              assertThat(e.retryAfter()).isPositive();
            });
    assertThat(room.await(20, TimeUnit.SECONDS)).isTrue();
    assertThat(orders.append(large, "")).succeedsWithin(SOON);
    all.forEach(one -> assertThat(one).succeedsWithin(SOON));
  }

  @Test
  void aUserThatIsRefusedLeavesRoomForTheBatchesOfAnother() {
    publishMetadata(topic(true));
    Partition orders = led();
    AppendBatch large = batch("x".repeat(900_000));

    CompletableFuture<Appended> flood = orders.append(large, "mallory");
    while (!flood.isCompletedExceptionally()) {
      flood = orders.append(large, "mallory");
    }

    assertThat(orders.append(large, "victor")).succeedsWithin(SOON);
  }

  @Test
  void aUserWhoseCommitsAreRefusedLeavesRoomForThoseOfAnother() {
    publishMetadata(topic(true));
    PartitionOffsets offsets = led().committedOffsets();
    OffsetCommand.Builder commit =
        OffsetCommand.newBuilder().setGroup("g".repeat(200)).setCommit(CommitOffset.newBuilder());
    OffsetCommand ofMallory = commit.setOwner(7).build();
    OffsetCommand ofVictor = commit.setOwner(9).build();

    CompletableFuture<?> flood = offsets.propose(ofMallory);
    while (!flood.isCompletedExceptionally()) {
      flood = offsets.propose(ofMallory);
    }

    assertThat(offsets.propose(ofVictor)).succeedsWithin(SOON);
  }

  @Test
  void aDeletedTopicLeavesNothingBehind() throws Exception {
    publishMetadata(topic(true));
    Partition orders = led();
    assertThat(orders.append(batch("a"), "")).succeedsWithin(SOON);

    publishMetadata(topic(false));

    await().atMost(SOON).until(() -> CarriedPartitions.all(store).isEmpty());
    assertThat(orders.closed()).isTrue();
    assertThat(partitions.get(ORDERS)).isNull();
    await().atMost(SOON).until(() -> raft.groups().isEmpty());
  }

  @Test
  void aTopicDeletedWhileTheNodeWasDownIsSweptAfterwards() throws Exception {
    publishMetadata(topic(true));
    assertThat(led().append(batch("a"), "")).succeedsWithin(SOON);

    image = topic(false);
    restart();

    await().atMost(SOON).until(() -> CarriedPartitions.all(store).isEmpty());
    await().atMost(SOON).until(() -> raft.groups().isEmpty());
    for (Table table :
        List.of(Table.EVENTS, Table.TIMES, Table.MARKS, Table.PRODUCERS, Table.PARTITIONS)) {
      assertThat(StoreRows.of(store, table)).as("%s", table).isEmpty();
    }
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
    assertThat(led(other).read(0, 1).nextOffset()).isEqualTo(1);
    publishMetadata(sharing(3, 2));
    await().atMost(SOON).until(() -> partitions.get(ORDERS) == null);
    assertThat(CarriedPartitions.all(store).get(1000L)).containsExactly(other);
    assertThat(led(other).append(batch("c"), "")).succeedsWithin(SOON);
  }

  @Test
  void metadataOlderThanAMoveRemovesNoReplicaUntilTheNodeHasCaughtUp() throws Exception {
    raft.addGroup(1000, List.of()); // A replica that is moving here, and has no vote yet.
    image = with(topic(true), new RaftGroupInfo(1000, List.of("2.bb"), List.of(ORDERS), 2, 1));
    restart();

    AtomicInteger passes = new AtomicInteger();
    partitions.leaveWhen(
        () -> {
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
    await().atMost(SOON).until(() -> raft.groups().isEmpty());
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
    await().atMost(SOON).until(() -> raft.replica(1000) != null);
    publishMetadata(topic(true));

    assertThat(led().read(0, 1).batches()).hasSize(1);
  }
}
