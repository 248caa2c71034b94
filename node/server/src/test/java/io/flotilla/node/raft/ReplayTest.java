package io.flotilla.node.raft;

import static io.flotilla.node.core.log.Machine.liveHeap;
import static io.flotilla.node.raft.RaftNodes.GROUP;
import static io.flotilla.node.raft.RaftNodes.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.flotilla.node.config.RaftConfig;
import io.flotilla.node.disk.DiskBudgets;
import io.flotilla.node.disk.DiskLevel;
import io.flotilla.node.disk.DiskStatus;
import io.flotilla.node.raft.RaftNodes.Node;
import io.flotilla.node.raft.disk.RaftGroupFolders;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.rocks.RocksSettings;
import io.flotilla.node.store.rocks.RocksStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.segmented.LogFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Raft log is kept for a replica that is away, while there is room. Files have 256 KiB. */
class ReplayTest {
  private static final long MIB = 1 << 20;
  private static final RaftConfig ROOMY = RaftConfigs.withBudget(1024 * MIB);
  private static final int ENTRIES = 2_000;
  private static final int ENTRY_BYTES = 10_000;
  private static final long MISSED = (long) ENTRIES * ENTRY_BYTES;
  private static final int IN_FLIGHT = 100;

  /**
   * A follower accepts 3 requests of 256 entries without applying them. During a slow sync, it also
   * accepts the 16 that a leader sends without waiting for a reply.
   */
  private static final int UNAPPLIED_MAX = 5_000;

  @TempDir Path folder;

  @Test
  @Tag("long")
  void aFormerFollowerSendsAReturningNodeOnlyWhatItMissed() throws Exception {
    try (RaftNodes nodes = new RaftNodes(folder, 3, ROOMY, Duration.ZERO)) {
      int away = stopFollower(nodes);
      append(nodes, ENTRIES, ENTRY_BYTES);
      int leader = nodes.leader();
      Node follower = nodes.node(1 + 2 + 3 - leader - away);
      await().atMost(SOON).until(() -> follower.counted() > ENTRIES);
      assertThat(bytesAfterPurge(follower)).isGreaterThan(MISSED);
      nodes.close(leader);

      Node back = nodes.open(away, "aa");

      await().atMost(SOON).until(() -> back.counted() > ENTRIES);
      assertThat(back.host.receivedBytes()).isBetween(MISSED, MISSED * 13 / 10);
      nodes.open(leader, "aa");
      await().atMost(SOON).until(() -> bytesAfterPurge(follower) + bytesAfterPurge(back) < 2 * MIB);
    }
  }

  /**
   * A leader hands over to a follower whose log is complete. Writes then wait until it is applied.
   */
  @Test
  void aNodeThatHasNotAppliedItsReplayDoesNotCountAsCaughtUp() throws Exception {
    try (RaftNodes nodes = new RaftNodes(folder, 3, RaftConfig.defaults(), Duration.ZERO)) {
      int away = stopFollower(nodes);
      append(nodes, 10_000, 1);
      Replica leader = Objects.requireNonNull(nodes.node(nodes.leader()).host.replica(GROUP));
      Node back = nodes.open(away, "aa");

      synchronized (back.applying) {
        await().atMost(SOON).until(() -> back.log().getNextIndex() > 256);
        await()
            .during(Duration.ofSeconds(1))
            .atMost(SOON)
            .until(() -> back.log().getNextIndex() < back.counted() + UNAPPLIED_MAX);
      }

      await().atMost(SOON).until(() -> leader.isCaughtUp(away + ".aa"));
    }
  }

  /** The pause is longer than the timeout of the requests that wait meanwhile. */
  @Test
  @Tag("campaign")
  void aReplayPausesOnAFullDiskAndRepeatsLittleAfterwards() throws Exception {
    try (RaftNodes nodes = new RaftNodes(folder, 3, ROOMY, Duration.ZERO)) {
      int away = stopFollower(nodes);
      append(nodes, ENTRIES, ENTRY_BYTES);

      Node back = nodes.open(away, "aa");
      back.disk = new DiskStatus(DiskLevel.FULL, MIB, 1000 * MIB, 75 * MIB);

      await().during(Duration.ofSeconds(13)).atMost(SOON).until(() -> back.counted() < ENTRIES / 2);
      back.disk = DiskStatus.UNLIMITED;
      await().atMost(SOON).until(() -> back.counted() > ENTRIES);
      assertThat(back.host.receivedBytes()).isBetween(MISSED, MISSED * 13 / 10);
    }
  }

  @Test
  void aFollowerThatKeepsUpPausesUntilItsDiskHasSpaceAgain() throws Exception {
    try (RaftNodes nodes = new RaftNodes(folder, 3, ROOMY, Duration.ZERO)) {
      Node follower = pauseFollower(nodes);
      await().atMost(SOON).until(follower.budget::isSpent);
      await().during(Duration.ofSeconds(1)).atMost(SOON).until(() -> follower.counted() < 200);
      assertThat(follower.host.receivedBytes()).isBetween(MIB / 2, MIB);

      DiskBudgets.measure(follower.budget, 100 * MIB);

      await().atMost(SOON).until(() -> follower.counted() > 300);
    }
  }

  /** The entries that it does not read may delete events. */
  @Test
  @Tag("campaign")
  void aFollowerThatStaysPausedForAMinuteIsRebuilt() throws Exception {
    try (RaftNodes nodes = new RaftNodes(folder, 3, ROOMY, Duration.ZERO)) {
      Node follower = pauseFollower(nodes);
      nodes.node(nodes.leader()).host.checkpoint();

      await()
          .between(Duration.ofSeconds(45), Duration.ofMinutes(2))
          .until(() -> {
            follower.host.rebuildIfDue(GROUP, nodes.members());
            return follower.counted() > 300;
          });
    }
  }

  /** Appends 3 MB. A follower has space for 1 MiB, which holds half as much twice. */
  private static Node pauseFollower(RaftNodes nodes) throws Exception {
    long count = nodes.count();
    Node follower = nodes.node(nodes.leader() % 3 + 1);
    await().atMost(SOON).until(() -> follower.counted() == count);
    DiskBudgets.measure(follower.budget, MIB);
    append(nodes, 300, ENTRY_BYTES);
    return follower;
  }

  /** All that it missed fits into the connection's buffers, and waits there beyond the timeout. */
  @Test
  @Tag("campaign")
  void aSlowNodeIsNotSentAgainWhatItHasNotReadYet() throws Exception {
    try (RaftNodes nodes = new RaftNodes(folder, 3, ROOMY, Duration.ZERO)) {
      int away = stopFollower(nodes);
      append(nodes, 1_000, 1_000);
      Node other = nodes.node(1 + 2 + 3 - nodes.leader() - away);

      Node back = nodes.open(away, "aa");
      synchronized (back.applying) {
        await().during(Duration.ofSeconds(15)).atMost(SOON).until(() -> back.counted() < 1_000);
      }
      append(nodes, 2_000, 1_000);

      await().atMost(SOON).until(() -> back.counted() > 3_000 && other.counted() > 3_000);
      assertThat(back.host.receivedBytes()).isLessThan(other.host.receivedBytes() * 11 / 10);
    }
  }

  @Test
  void theLogIsKeptForAJoiningMemberUntilTheDiskNeedsTheSpace() throws Exception {
    try (RaftNodes nodes = expectingAMember(RaftConfigs.withBudget(2 * MIB))) {
      append(nodes, 400, ENTRY_BYTES);
      assertThat(bytesAfterPurge(nodes.node(1))).isBetween(3 * MIB / 2, 5 * MIB / 2);

      nodes.node(1).disk = new DiskStatus(DiskLevel.WARN, 90 * MIB, 1000 * MIB, 50 * MIB);

      assertThat(bytesAfterPurge(nodes.node(1))).isLessThan(MIB / 2);
    }
  }

  @Test
  void aStartDeletesAppliedFilesDownToTheBytesToKeep() throws Exception {
    try (RaftNodes nodes = expectingAMember(ROOMY)) {
      append(nodes, 400, ENTRY_BYTES);
      nodes.close(1);

      RaftGroupFolders folders = new RaftGroupFolders(nodes.dir(1).resolve("raft"));
      try (Store store =
          RocksStore.open(
              nodes.dir(1).resolve("store"), RocksSettings.defaults(), (what, e) -> {})) {
        folders.deleteApplied(store, MIB);
        assertThat(folders.damaged(store, "1.aa")).isEmpty();
      }

      try (Stream<Path> files = Files.list(nodes.log(1))) {
        assertThat(files.mapToLong(file -> file.toFile().length()).sum())
            .isBetween(MIB, 3 * MIB / 2);
      }
      nodes.open(1, "aa");
      assertThat(nodes.count()).isEqualTo(401);
    }
  }

  /**
   * Nothing but the heap makes the store flush here, and the log is far below its bytes to keep.
   */
  @Test
  @Tag("campaign")
  void smallEntriesStayWithinTheHeapBudget() throws Exception {
    long budget = 16 * MIB;
    try (RaftNodes nodes = expectingAMember(RaftConfigs.small(1024 * MIB).withHeap(0, budget))) {
      append(nodes, 1_000, 1);
      long before = liveHeap();

      append(nodes, 120_000, 1);

      Node node = nodes.node(1);
      assertThat(node.log().getStartIndex()).isPositive();
      assertThat(bytesAfterPurge(node)).isPositive();
      await()
          .atMost(SOON.multipliedBy(4))
          .pollInterval(Duration.ofSeconds(3))
          .untilAsserted(() -> {
            append(nodes, 1_000, 1); // Ratis cleans its caches only when they are used.
            long used = liveHeap() - before;
            long entries = node.log().getNextIndex() - node.log().getStartIndex();
            System.out.println("bytes of heap for each entry: " + used / entries);
            assertThat(used).isBetween(budget / 2, budget * 13 / 10);
          });
    }
  }

  private RaftNodes expectingAMember(RaftConfig config) throws IOException {
    RaftNodes nodes = new RaftNodes(folder, 1, config, Duration.ZERO);
    nodes.node(1).wanted = List.of("1.aa", "2.aa");
    return nodes;
  }

  private static int stopFollower(RaftNodes nodes) throws Exception {
    long count = nodes.count();
    int away = nodes.leader() % 3 + 1;
    await().atMost(SOON).until(() -> nodes.node(away).counted() == count);
    nodes.close(away);
    return away;
  }

  private static void append(RaftNodes nodes, int entries, int bytes) throws Exception {
    Replica leader = Objects.requireNonNull(nodes.node(nodes.leader()).host.replica(GROUP));
    ByteString entry = ByteString.copyFrom(new byte[bytes]);
    for (int i = 0; i < entries; i += IN_FLIGHT) {
      var proposed = Stream.generate(() -> leader.propose(entry)).limit(IN_FLIGHT);
      CompletableFuture.allOf(proposed.toArray(CompletableFuture<?>[]::new))
          .get(SOON.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private static long bytesAfterPurge(Node node) throws IOException {
    node.host.checkpoint();
    node.host.logPurge().run();
    return LogFile.of(node.log()).stream().mapToLong(LogFile::bytes).sum();
  }
}
