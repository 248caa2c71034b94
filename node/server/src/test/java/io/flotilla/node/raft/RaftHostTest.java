package io.flotilla.node.raft;

import static io.flotilla.junit.Timeouts.SOON;
import static io.flotilla.junit.Waits.eventually;
import static io.flotilla.junit.Waits.eventuallyAssert;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.config.RaftConfig;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.node.security.NodeSecurity;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.rocks.RocksSettings;
import io.flotilla.node.store.rocks.RocksStore;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One to three real Ratis servers in this process, each with a real store, replicating a counter.
 */
class RaftHostTest {
  private static final long GROUP = 1_000;
  private static final int TRANSFERS = 20;
  private static final int GROUPS = 4;

  private static final class Node {
    final Store store;
    final RaftHost host;

    Node(Path dir, ClusterNode self, AddressBook addresses, RaftConfig config) {
      store = RocksStore.open(dir.resolve("store"), RocksSettings.defaults(), (what, cause) -> {});
      host =
          new RaftHost(
              config.at(self.host(), self.raftPort()),
              dir.resolve("raft"),
              RaftConfigs.identity(self.id() + ".aa"),
              addresses,
              store,
              group -> new RaftNodes.Counter(group, Duration.ZERO, new Object()),
              RaftConfigs.QUIET,
              NodeSecurity.none());
      host.start();
    }

    void close() {
      host.close();
      store.flush(); // The owner of the store does this, as in a real node.
      store.close();
    }
  }

  /** Small segments, so that there is something to purge. */
  private static final RaftConfig SMALL_LOGS = RaftConfigs.small(64L << 20);

  private static RaftConfig smallLogs(Duration electionMin, Duration electionMax) {
    return RaftConfigs.small(electionMin, electionMax, 64L << 20);
  }

  @TempDir Path folder;
  private RaftConfig config = SMALL_LOGS;
  private final List<ClusterNode> addresses = new ArrayList<>();
  private final List<Node> nodes = new ArrayList<>();

  private void start(int count) throws IOException {
    for (int i = 1; i <= count; i++) {
      addresses.add(new ClusterNode(i, "127.0.0.1", 1, FreePorts.take()));
    }
    addresses.forEach(a -> nodes.add(open(a)));
    addGroup(GROUP);
  }

  /** The first member requests leadership, so it opens the group after the others. */
  private void addGroup(long group) {
    List<String> peers = addresses.stream().map(a -> a.id() + ".aa").toList();
    for (int i = nodes.size() - 1; i >= 0; i--) {
      nodes.get(i).host.addGroup(group, peers);
    }
  }

  private Node open(ClusterNode address) {
    return new Node(
        folder.resolve("node-" + address.id()), address, RaftConfigs.addresses(addresses), config);
  }

  @AfterEach
  void close() {
    nodes.forEach(Node::close);
  }

  private static Replica replica(Node node) {
    return Objects.requireNonNull(node.host.replica(GROUP));
  }

  private Replica leader() {
    return await()
        .atMost(SOON)
        .until(
            () ->
                nodes.stream()
                    .map(node -> node.host.replica(GROUP))
                    .filter(r -> r != null && r.isLeaderReady())
                    .findFirst()
                    .orElse(null),
            r -> r != null);
  }

  private static long count(Replica leader, String command) throws Exception {
    return leader
        .propose(ByteString.copyFromUtf8(command))
        .get(SOON.toSeconds(), TimeUnit.SECONDS)
        .asReadOnlyByteBuffer()
        .getLong();
  }

  @Test
  void anEntryIsAppliedOnceEvenAfterARestart() throws Exception {
    start(1);
    assertThat(count(leader(), "a")).isEqualTo(1);
    assertThat(count(leader(), "b")).isEqualTo(2);

    nodes.remove(0).close();
    nodes.add(open(addresses.get(0)));

    assertThat(nodes.get(0).host.opened()).hasToString("100 %, 1 of 1");
    assertThat(count(leader(), "c")).isEqualTo(3);
  }

  @Test
  void addingAGroupTwiceIsFineAndRemovingFreesItsLog() throws Exception {
    start(1);
    leader();
    Node node = nodes.get(0);

    node.host.addGroup(GROUP, List.of("1.aa"));
    node.host.removeGroup(GROUP);
    node.host.removeGroup(GROUP);

    assertThat(node.host.replica(GROUP)).isNull();
    assertThat(folder.resolve("node-1/raft/groups")).isEmptyDirectory();
  }

  @Test
  void aFollowerRefusesAtOnceAndLeadershipCanBeTransferred() throws Exception {
    start(3);
    Replica leader = leader();
    count(leader, "a");
    Node follower =
        nodes.stream().filter(n -> n.host.replica(GROUP) != leader).findFirst().orElseThrow();

    assertThat(replica(follower).propose(ByteString.EMPTY))
        .failsWithin(SOON)
        .withThrowableThat()
        .withMessageContaining("does not lead");
    eventually(() -> leader.isCaughtUp(follower.host.peerId(), 2_000, 0));
    CompletableFuture<?> ready = signalledWhenReady(replica(follower));
    assertThat(ready).isNotDone();
    assertThat(leader.transferLeadership(follower.host.peerId()))
        .succeedsWithin(SOON)
        .isEqualTo(true);

    assertThat(ready).succeedsWithin(SOON);
    assertThat(count(replica(follower), "b")).isEqualTo(2);
  }

  /** Looks again on the thread of each signal, so a signal that comes too early is missed. */
  private static CompletableFuture<?> signalledWhenReady(Replica replica) {
    var signal = replica.awaitChange(() -> replica.isLeaderReady() ? 0 : Integer.MAX_VALUE);
    return signal == null
        ? CompletableFuture.completedFuture(null)
        : signal.thenCompose(changed -> signalledWhenReady(replica));
  }

  /**
   * This used to fail while the leader stepped down, which also failed the node's stop (exit 143).
   */
  @Test
  void aLeaderCanBeAskedForItsFollowersWhileItStepsDown() throws IOException {
    start(3);
    AtomicBoolean over = new AtomicBoolean();
    CompletableFuture<?> asking =
        CompletableFuture.runAsync(() -> {
          while (!over.get()) {
            nodes.forEach(node -> replica(node).followers());
          }
        });
    AtomicInteger transfers = new AtomicInteger();
    try {
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> transfers.addAndGet(transfer()) == TRANSFERS);
    } finally {
      over.set(true);
    }
    assertThat(asking).succeedsWithin(SOON);
  }

  /** Transfers leadership if a follower is ready. Returns the number of transfers. */
  private int transfer() throws Exception {
    Replica leader = leader();
    Optional<String> next =
        nodes.stream()
            .filter(node -> node.host.replica(GROUP) != leader)
            .map(node -> node.host.peerId())
            .filter(peer -> leader.isCaughtUp(peer, 2_000, 0))
            .findFirst();
    return next.isPresent() && leader.transferLeadership(next.get()).get() ? 1 : 0;
  }

  @Test
  void aLeaderThatIsGoneIsReplacedLongBeforeItsHeartbeatsAreMissed() throws Exception {
    config = smallLogs(Duration.ofSeconds(60), Duration.ofSeconds(80));
    start(3);
    LongStream.range(1, GROUPS).forEach(i -> addGroup(GROUP + i));
    Replica leader = leader();
    Node gone =
        nodes.stream().filter(n -> n.host.replica(GROUP) == leader).findFirst().orElseThrow();
    List<Replica> led =
        LongStream.range(0, GROUPS)
            .mapToObj(i -> Objects.requireNonNull(gone.host.replica(GROUP + i)))
            .filter(Replica::isLeaderReady)
            .toList();
    for (Replica one : led) {
      assertThat(count(one, "a")).isEqualTo(1);
      eventually(() -> everybodyHasAll(one));
    }
    gone.close();
    nodes.remove(gone);

    // One group is enough: in another, both nodes may have become candidates at once and be
    // waiting.
    Duration beforeAnyTimeout = Duration.ofSeconds(20);
    Replica next = await().atMost(beforeAnyTimeout).until(() -> nextOf(led), Objects::nonNull);
    assertThat(count(next, "b")).isEqualTo(2);
  }

  private @Nullable Replica nextOf(List<Replica> groups) {
    return groups.stream()
        .flatMap(one -> nodes.stream().map(node -> node.host.replica(one.group())))
        .filter(replica -> replica != null && replica.isLeaderReady())
        .findFirst()
        .orElse(null);
  }

  @Test
  void anEntryIsConfirmedByAMajorityOnly() throws Exception {
    start(3);
    Replica leader = leader();
    assertThat(leader.propose(ByteString.EMPTY)).succeedsWithin(SOON);
    assertThat(leader.readBarrier()).succeedsWithin(SOON);

    List<Node> others = nodes.stream().filter(n -> n.host.replica(GROUP) != leader).toList();
    others.forEach(Node::close);
    nodes.removeAll(others);

    assertThat(leader.propose(ByteString.EMPTY)).failsWithin(SOON);
  }

  @Test
  void aCheckpointPurgesTheLogOnlyWhenEveryReplicaHasIt() throws Exception {
    start(3);
    Replica leader = leader();
    write(leader, 60);
    long full = logBytes();

    eventuallyAssert(() -> {
      nodes.forEach(node -> node.host.checkpoint());
      assertThat(logBytes()).isLessThan(full / 2);
    });

    Node dead =
        nodes.stream().filter(n -> n.host.replica(GROUP) != leader).findFirst().orElseThrow();
    dead.close();
    nodes.remove(dead);
    write(leader, 60);
    long grown = logBytes();
    nodes.forEach(node -> node.host.checkpoint());
    nodes.forEach(node -> node.host.logPurge().run());

    nodes.add(open(addresses.get(Integer.parseInt(dead.host.peerId().substring(0, 1)) - 1)));
    assertThat(grown).isGreaterThan(60 * (32L << 10));
    eventually(() -> leader().isCaughtUp(dead.host.peerId(), 2_000, 0));
  }

  @Test
  void aLeaderThatWasAwayComesBackAfterItsSuccessorPurged() throws Exception {
    start(3);
    write(leader(), 60);
    Replica leader = leaderOfAll();
    Node dead =
        nodes.stream().filter(n -> n.host.replica(GROUP) == leader).findFirst().orElseThrow();
    dead.close();
    nodes.remove(dead);

    // The new term starts a new file, so the successor may purge all entries of the dead leader. It
    // must still know the entry before the first one that the dead leader lacks.
    write(leader(), 60);
    for (Node node : nodes) {
      node.host.checkpoint();
      node.host.logPurge().run();
    }
    ClusterNode address = addresses.get(Integer.parseInt(dead.host.peerId().substring(0, 1)) - 1);
    nodes.add(open(address));

    eventually(() -> leader().isCaughtUp(dead.host.peerId(), 2_000, 0));
  }

  /** Returns the current leader once all other members have caught up with it. */
  private Replica leaderOfAll() {
    return await().atMost(SOON).until(this::leader, this::everybodyHasAll);
  }

  private boolean everybodyHasAll(Replica leader) {
    return nodes.stream()
        .filter(node -> node.host.replica(leader.group()) != leader)
        .allMatch(node -> leader.isCaughtUp(node.host.peerId(), 2_000, 0));
  }

  private static void write(Replica leader, int entries) throws Exception {
    ByteString large = ByteString.copyFrom(new byte[32 << 10]);
    List<CompletableFuture<ByteString>> all = new ArrayList<>();
    for (int i = 0; i < entries; i++) {
      all.add(leader.propose(large));
    }
    for (CompletableFuture<ByteString> one : all) {
      one.get(SOON.toSeconds(), TimeUnit.SECONDS);
    }
  }

  /** Files may be deleted while they are counted. The test waits for exactly that. */
  private long logBytes() throws IOException {
    AtomicLong bytes = new AtomicLong();
    Files.walkFileTree(
        folder,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (file.getFileName().toString().startsWith("log_")) {
              bytes.addAndGet(attributes.size());
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }
        });
    return bytes.get();
  }
}
