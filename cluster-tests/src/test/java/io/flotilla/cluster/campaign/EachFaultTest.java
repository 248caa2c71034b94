package io.flotilla.cluster.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.LoopDisk;
import io.flotilla.cluster.harness.Night;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.SlowDisk;
import io.flotilla.cluster.harness.TestBucket;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.node.core.Seeds;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A short campaign of a few minutes: injects every kind of fault once, on three nodes under all
 * kinds of client load. Omits the rolling operations that RestartInTurnTest, DisksInTurnTest and
 * MovedNodesTest cover. {@link CampaignTest} runs each fault for a minute. Kafka's clients take
 * part at night, and with {@code -Dflotilla.scenarios=KILL_LEADER,MIX}.
 */
@Tag("long")
@Tag("alone") // It saturates the processors.
class EachFaultTest {

  private static final Set<Scenario> IN_TURN =
      EnumSet.of(Scenario.ROLLING_RESTART, Scenario.DISKS_IN_TURN, Scenario.ADDRESSES_CHANGED);

  /**
   * Omitted: parts of POWER_LOSS_OF_ALL, mixed faults, and what BucketFaultsTest, DiskEndTest,
   * OldDisksTest and CopiedNodeTest cover.
   */
  private static final Set<Scenario> AT_NIGHT =
      EnumSet.of(
          Scenario.KILL_ALL,
          Scenario.KILL_METADATA_LEADER,
          Scenario.KILL_COORDINATOR,
          Scenario.PAUSE_COORDINATOR,
          Scenario.POWER_LOSS_OF_ONE,
          Scenario.MIX,
          Scenario.BUCKET_FAULTS,
          Scenario.DISK_FULL,
          Scenario.STRANGERS,
          Scenario.SNAPSHOT_RESTORED,
          Scenario.CLONE,
          Scenario.FOREIGN_NODE);

  /** Slow links, slow disks and long outages take half a minute each, so they run at night, too. */
  private static final Set<Scenario> LENGTHY =
      EnumSet.range(Scenario.DELAY, Scenario.COPY_LEADER_CHANGED);

  /** Names of scenarios, with commas between them. They run in place of the usual ones. */
  private static final String CHOSEN = System.getProperty("flotilla.scenarios", "");

  @AutoClose private static final TestBucket bucket = new TestBucket();

  @RegisterExtension
  static final TestCluster cluster = CampaignBackup.prepare(cluster(), bucket).withJava(java());

  /** The options of {@code run-campaign}, which has their reasons. */
  private static List<String> java() {
    List<String> options = new ArrayList<>(bucket.javaOptions());
    options.addAll(List.of("-XX:+UseSerialGC", "-XX:+UseTransparentHugePages"));
    options.add(NodeProcess.MORE_JIT_THREADS);
    return options;
  }

  private static TestCluster cluster() {
    return Night.ON || !CHOSEN.isEmpty()
        ? Scenario.cluster(3, CampaignTest.DISK_BYTES)
        : TestCluster.of(3).onNetwork().onDisks(CampaignTest.DISK_BYTES).withClocks();
  }

  @BeforeAll
  static void requireEverything() {
    LoopDisk.assumePowerCanBeCut();
    SlowDisk.assumeAvailable();
  }

  @Test
  void noFaultLosesDuplicatesOrReordersEvents() {
    Campaign campaign =
        new Campaign(cluster, NodeProcess.home().resolve("cluster-tests/target/campaign"), bucket);

    Set<Scenario> scenarios = EnumSet.complementOf(EnumSet.copyOf(IN_TURN));
    if (!Night.ON) {
      scenarios.removeAll(AT_NIGHT);
      scenarios.removeAll(LENGTHY);
    }
    if (!CHOSEN.isEmpty()) {
      scenarios.clear();
      Stream.of(CHOSEN.split(",", -1)).map(Scenario::valueOf).forEach(scenarios::add);
    }

    if (cluster.hasKafka()) {
      campaign.beginEightDaysAgo();
    }
    Campaign.Outcome outcome = campaign.runEach(scenarios, Seeds.next("EachFaultTest"));
    System.out.println("campaign: " + campaign);

    assertThat(outcome.violations()).as("%s", outcome.report()).isEmpty();
    assertThat(campaign.loseAllAndRestore(Night.ON ? 3 : 1)).isEmpty();
  }
}
