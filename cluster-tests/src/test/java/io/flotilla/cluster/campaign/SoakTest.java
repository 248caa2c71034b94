package io.flotilla.cluster.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ca.ClusterFile;
import io.flotilla.client.Cleanup;
import io.flotilla.client.TopicSettings;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.TestBucket;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.soak.Sampler;
import io.flotilla.cluster.workload.BulkLoad;
import io.flotilla.cluster.workload.BulkTopic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three small, secured nodes under a steady load, as TESTING.md describes. The sizes and rates
 * suit a machine with two cores. cluster-tests/run-soak starts it.
 */
@Tag("campaign")
@EnabledIfSystemProperty(named = SoakTest.MINUTES, matches = "[1-9][0-9]*")
class SoakTest {
  static final String MINUTES = "flotilla.soak.minutes";

  private static final long DISK_BYTES = 1280L << 20;
  private static final int VALUE_BYTES = 4_000;
  private static final Duration BACKUP_INTERVAL = Duration.ofSeconds(10);

  /** From an hour on. A shorter run has fewer, or their first compaction would take most of it. */
  private static final int PARTITION_KEYS_MAX = 700_000;

  /** About what a key takes on a disk, with its event and its index. */
  private static final int KEY_BYTES = 45;

  /** The store's memory in a container of 1 GiB, and limits that suit so small a machine. */
  private static final String SETTINGS =
      """
      memory.store: 96MiB
      partitions.groups-per-node: 6
      raft.election-timeout-min: 2s
      raft.election-timeout-max: 3s
      raft.log-keep-bytes: 16MiB
      topics.cleanup-interval: 10s
      """;

  private final Duration length = Duration.ofMinutes(Long.getLong(MINUTES, 0));

  /** The backup's window. Many of them fit into a run. */
  private final Duration cycle = Duration.ofSeconds(Math.min(180, 60 + length.toMinutes()));

  private final Path reports = NodeProcess.home().resolve("cluster-tests/target/soak");

  @Test
  void nothingIsLostAndNothingKeepsGrowing(@TempDir Path folder) throws IOException {
    Path clusterFile = folder.resolve(ClusterFile.NAME);
    ClusterFile.create(Instant.now()).write(clusterFile);
    try (TestBucket bucket = new TestBucket();
        TestCluster cluster = cluster(clusterFile, bucket)) {
      CampaignBackup backup = new CampaignBackup(cluster.start(), bucket, cycle, BACKUP_INTERVAL);
      try {
        soak(cluster, backup);
      } finally {
        for (int node : cluster.ids().toList()) {
          Files.copy(
              cluster.node(node).log(),
              reports.resolve("node-" + node + ".log"),
              StandardCopyOption.REPLACE_EXISTING);
        }
      }
    }
  }

  private void soak(TestCluster cluster, CampaignBackup backup) {
    Campaign campaign = new Campaign(backup, reports);
    var unused = backup.begin();
    try (BulkLoad load = new BulkLoad(cluster, topics())) {
      Sampler sampler = new Sampler(cluster, backup.bucket(), load, length, reports);
      List<Campaign.Outcome> broken;
      try (sampler) {
        broken = new Soak(cluster, campaign, load, sampler, length).run(backup.bucket());
      } catch (AssertionError | RuntimeException e) {
        cluster.report("the soak test");
        throw e;
      }
      load.stop();
      load.check(cluster);
      assertThat(campaign.loseAllAndRestore(3, load::check)).isEmpty();
      assertThat(broken).isEmpty();
      assertThat(sampler.failures()).as("%s", reports.resolve("soak.svg")).isEmpty();
    }
  }

  private static TestCluster cluster(Path clusterFile, TestBucket bucket) {
    List<String> java = new ArrayList<>(bucket.javaOptions());
    java.add(
        "@" + NodeProcess.home().resolve("node/src/main/resources/io/flotilla/launcher/node.jvm"));
    java.add("-Xmx307m"); // As in a container of 1 GiB.

    return TestCluster.of(3)
        .onDisks(DISK_BYTES)
        .withHttp()
        .withJava(java)
        .with(SETTINGS + "security.cluster-file: " + clusterFile)
        .settlingWithin(Soak.CATCH_UP_MAX);
  }

  /** Together 2.7 MB/s. With Raft logs, garbage and the reserve, they fill 70 % of a disk. */
  private List<BulkTopic> topics() {
    int keys = (int) Math.min(PARTITION_KEYS_MAX, PARTITION_KEYS_MAX * length.toMinutes() / 60);
    TopicSettings none = TopicSettings.NONE;
    TopicSettings compacted =
        none.withCleanup(Cleanup.COMPACT)
            .withCompactionLagMin(Duration.ZERO)
            .withCompactionLagMax(cycle.plus(length.dividedBy(20))); // A round rewrites all.
    return List.of(
        bySize("medium", none, 228, 80),
        bySize("long", none, 60, 125 - keys * KEY_BYTES / 1_000_000),
        bySize("tiered", none.withLocalBytes(4_000_000), 92, 20),
        new BulkTopic(
            "short", none.withRetentionTime(Duration.ofSeconds(30)), VALUE_BYTES, 280, 500),
        new BulkTopic("keys", compacted, 16, 600, keys));
  }

  private static BulkTopic bySize(
      String name, TopicSettings settings, int eventsPerSecond, int partitionMb) {
    int bytes = partitionMb * 1_000_000;
    int kept = bytes / (VALUE_BYTES + 100); // An event takes a little more than its value.
    return new BulkTopic(
        name, settings.withRetentionBytes(bytes), VALUE_BYTES, eventsPerSecond, kept);
  }
}
