package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ClusterOperation;
import io.flotilla.client.FlotillaClient;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Noise;
import io.flotilla.node.budget.TokenBucket;
import io.flotilla.node.core.Seeds;
import io.flotilla.node.model.Time;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node that was away for longer than the Raft log is kept is sent only what it missed. */
@Tag("long")
class LongOutageTest {
  private static final long MIB = 1 << 20;
  private static final int EVENTS_A_MIB = 32;
  private static final int AWAY = 3;

  /** Short logs, and a slow rebuild, so that it can be interrupted. */
  @RegisterExtension
  static final TestCluster cluster =
      TestCluster.of(3)
          .onNetwork()
          .onDisks(512 * MIB)
          .settlingWithin(SOON)
          .with(
              """
              batch.max-bytes: 128KiB
              raft.entry-bytes-max: 256KiB
              raft.segment-bytes: 1MiB
              raft.log-keep-bytes: 1MiB
              raft.log-keep-bytes-max: 0
              raft.checkpoint-bytes: 1MiB
              raft.checkpoint-interval: 1s
              raft.rebuild-bytes-per-second: 4MiB
              topics.cleanup-interval: 1s
              """);

  private final Random random = Seeds.random("LongOutageTest");
  private FlotillaClient client;

  @BeforeEach
  void connect() {
    cluster.ids().filter(node -> !cluster.node(node).isRunning()).forEach(cluster::start);
    cluster.awaitReady();
    client = FlotillaClient.connect(cluster.servers());
  }

  @AfterEach
  void freeTheDisks() {
    client.admin().deleteTopic("orders");
    client.close();
    cluster.ids().forEach(node -> awaitFree(node, 380));
  }

  @Test
  void theCopyGoesOnAfterEitherSideWasKilled() {
    cluster.createTopic("orders", 1);
    publish(60);
    cluster.awaitCaughtUp();
    cluster.terminate(AWAY);
    publish(80);
    awaitPurged();
    long before = received();

    cluster.start(AWAY);
    ClusterOperation running =
        awaitOperation(one -> one.replicaBytes() < 60 * MIB && !one.timeLeft().isZero());
    assertThat(cluster.flotilla("cluster", "health").output())
        .contains("on node 3 is", "events behind");
    cluster.restart(AWAY);
    Await.until("most is copied", SOON, () -> received() - before > 60 * MIB);
    int leader = cluster.awaitLeader("orders", 0);
    cluster.restart(leader);
    cluster.awaitSettled(leader);
    assertEqual();

    assertThat(running.replicaBytes()).isPositive();
    System.out.printf("missed 80 MiB, received %d MiB%n", (received() - before) / MIB);
    assertThat(received() - before).isBetween(80 * MIB, 104 * MIB);
  }

  @Test
  @Tag("campaign")
  void theCopyEndsAlthoughEventsArriveFasterThanItsRateLimit() {
    cluster.flotilla(
        "topic", "create", "orders", "--partitions", "1", "--set", "retention.bytes=60MiB");
    cluster.awaitCaughtUp();
    cluster.kill(AWAY);
    publish(50);
    awaitPurged();
    long complete = logged("rebuild is complete");
    TokenBucket bucket = new TokenBucket(Time.SYSTEM, 0);

    cluster.start(AWAY);
    Await.until(
        "the copy ends",
        SOON,
        () -> {
          bucket.pace(6 * MIB, 6 * MIB, new CountDownLatch(1));
          publish(6);
          return logged("rebuild is complete") > complete;
        });

    assertEqual();
  }

  @Test
  @Tag("campaign")
  void aCopyThatWritersWaitForHasNoRateLimit() throws IOException {
    cluster.createTopic("orders", 1);
    cluster.awaitCaughtUp();
    cluster.terminate(AWAY);
    publish(150);
    awaitPurged();
    long before = received();
    cluster.start(AWAY);
    Await.until("the copy runs", SOON, () -> received() - before > 5 * MIB);

    cluster.kill(1);
    publish(1);

    cluster.start(1);
    assertEqual();
    assertThat(
            Pattern.compile("rebuild is complete .* MB=15\\d.* MB/s=(\\d+)")
                .matcher(Files.readString(cluster.node(AWAY).log()))
                .results())
        .anyMatch(rate -> Integer.parseInt(rate.group(1)) > 5);
  }

  @Test
  @Tag("campaign")
  void expiredEventsMakeRoomOnADiskThatIs70PercentFull() {
    cluster.flotilla(
        "topic", "create", "orders", "--partitions", "1", "--set", "retention.bytes=280MiB");
    publish(280);
    cluster.awaitCaughtUp();
    cluster.terminate(AWAY);
    for (int step = 0; step < 12; step++) {
      List.of(1, 2).forEach(node -> awaitFree(node, 100));
      publish(10); // For a moment it is in both the log and the store, and 60 MiB must stay free.
    }
    awaitPurged();
    long before = received();
    long full = logged("disk is full");

    cluster.start(AWAY);
    Await.until("a third is copied", SOON, () -> received() - before > 50 * MIB);
    cluster.restart(AWAY);
    assertEqual();

    assertThat(logged("deleting outdated events")).isPositive();
    assertThat(logged("disk is full")).isEqualTo(full);
    assertThat(received() - before).isLessThan(156 * MIB);
  }

  @Test
  @Tag("campaign")
  void aCopyThatDoesNotFitWaitsAndTheDoctorSaysWhy() {
    cluster.createTopic("orders", 1);
    cluster.awaitCaughtUp();
    cluster.terminate(AWAY);
    publish(50);
    awaitPurged();
    cluster.disk(AWAY).fill(110 * MIB);
    long before = received();

    cluster.start(AWAY);
    awaitOperation(ClusterOperation::waiting);
    assertThat(cluster.flotilla("doctor").output().replaceAll("\\s+", " "))
        .contains("node 3 cannot copy it: the copy needs 50 MiB");
    publish(1);
    cluster.disk(AWAY).free();

    assertEqual();
    assertThat(received() - before).isLessThan(66 * MIB);
  }

  private ClusterOperation awaitOperation(Predicate<ClusterOperation> wanted) {
    return Await.value(
        "the operation is listed",
        SOON,
        () ->
            client.admin().listOperations().stream()
                .filter(one -> one.id().equals("catch-up-" + AWAY))
                .filter(wanted)
                .findAny());
  }

  private static long received() {
    return cluster.network().bytesReceived(AWAY);
  }

  private void publish(int mebibytes) {
    Noise.publish(client, "orders", mebibytes * EVENTS_A_MIB, (int) MIB / EVENTS_A_MIB, random);
  }

  private static void awaitPurged() {
    for (int node : List.of(1, 2)) {
      Await.until("the log is purged", SOON, () -> cluster.node(node).largestRaftLog() < 6 * MIB);
    }
  }

  private static void awaitFree(int node, long mebibytes) {
    Await.until(
        "node " + node + " frees space",
        SOON,
        () -> cluster.disk(node).freeBytes() > mebibytes * MIB);
  }

  private static long logged(String what) {
    try (Stream<String> lines = Files.lines(cluster.node(AWAY).log())) {
      return lines.filter(line -> line.contains(what)).count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void assertEqual() {
    cluster.awaitCaughtUp();
    Script.Result result = cluster.flotilla("verify", "orders");
    assertThat(result.lastLine())
        .as(result.output())
        .isEqualTo("orders: all 3 replicas checked, all equal");
  }
}
