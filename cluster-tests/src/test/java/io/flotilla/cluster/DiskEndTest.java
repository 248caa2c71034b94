package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.LoopDisk;
import io.flotilla.cluster.harness.SyncFault;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Restarts;
import io.flotilla.cluster.workload.Verdict;
import io.flotilla.cluster.workload.Workload;
import io.flotilla.junit.FatalNodeErrors;
import io.flotilla.node.core.Seeds;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A node cannot write any more: its disk fails, or is completely full (with the guard switched
 * off). The node exits immediately and reports why. The others continue, and it rejoins later.
 */
@Tag("long")
class DiskEndTest {
  private static final int SOME = 300;
  private static final long MIB = 1 << 20;

  @RegisterExtension
  static final TestCluster cluster =
      TestCluster.of(3)
          .onDisks(300 * MIB)
          .with("raft: {checkpoint-interval: 2s}")
          .with("disk: {warn-free-percent: 0, reject-free-percent: 0, reject-free-bytes-min: 0,")
          .with("       reserve-bytes: 0}");

  @Test
  void aNodeWithAFullDiskExitsAndRejoinsWhenThereIsSpace() throws IOException {
    cluster.createTopic("orders", 3);
    long seed = Seeds.next("DiskEndTest");
    try (Workload workload = Workload.start(cluster.servers(), "orders", 2, seed)) {
      workload.awaitAcknowledged(SOME, SOON);

      LoopDisk disk = cluster.disk(2);
      disk.fillUp();
      Await.until(
          "node 2 ends",
          SOON,
          () -> {
            disk.fillRest(); // The store deletes files, and small writes would fit for a minute.
            return !cluster.node(2).isRunning();
          });

      cluster.kill(2); // The harness notices an end that a test has not waited for.
      assertThatThrownBy(FatalNodeErrors::requireNone).hasMessageContaining("the disk is full");
      assertEndsSaying(2, "the disk is full: free space on it, then start the node again");
      workload.awaitAcknowledged(SOME, SOON);

      disk.free();
      cluster.start(2);
      Restarts.awaitReady(cluster, 2, workload);
      Verdict.sound(cluster, workload);
    }
  }

  @Test
  void aNodeWhoseRaftLogCannotBeSyncedExitsAndRejoins() throws IOException {
    endsAfterFailedSync("payments", "raft", "log_inprogress_");
  }

  @Test
  @Tag("campaign")
  void aNodeWhoseStoreCannotBeSyncedExitsAndRejoins() throws IOException {
    endsAfterFailedSync("refunds", "store", "MANIFEST-");
  }

  private static void endsAfterFailedSync(String topic, String folder, String prefix)
      throws IOException {
    SyncFault.assumeAvailable();
    int victim = cluster.createTopic(topic, 1).getPartitions(0).getReplicas(0);
    long seed = Seeds.next("DiskEndTest");
    try (Workload workload = Workload.start(cluster.servers(), topic, 2, seed)) {
      workload.awaitAcknowledged(SOME, SOON);

      // A new leader starts a new Raft log file. Wait for the preferred one, which stays.
      Await.until("the preferred leader leads", SOON, () -> cluster.leaderOf(topic, 0) == victim);
      try (SyncFault fault = SyncFault.on(cluster.node(victim), newest(victim, folder, prefix))) {
        assertEndsSaying(victim, "check the disk");
      }
      workload.awaitAcknowledged(SOME, SOON);

      cluster.start(victim);
      Restarts.awaitReady(cluster, victim, workload);
      Verdict.sound(cluster, workload);
    }
  }

  private static void assertEndsSaying(int node, String advice) throws IOException {
    assertThat(cluster.node(node).awaitEnd(SOON)).isEqualTo(1);
    // The log contains all runs of the node. Each begins with its settings.
    String log = String.join("\n", cluster.node(node).lastLogLines(Integer.MAX_VALUE));
    assertThat(log.substring(log.lastIndexOf("Main settings from")))
        .containsSubsequence("node stops immediately", "node ended", advice);
  }

  /** The newest file of that kind, by path: groups and files are numbered. */
  private static Path newest(int node, String folder, String prefix) throws IOException {
    List<Path> found = new ArrayList<>();
    Files.walkFileTree(
        cluster.node(node).data().resolve(folder),
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (String.valueOf(file.getFileName()).startsWith(prefix)) {
              found.add(file);
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) {
            return FileVisitResult.CONTINUE; // The node deletes files meanwhile.
          }
        });
    return found.stream().max(Comparator.naturalOrder()).orElseThrow();
  }
}
