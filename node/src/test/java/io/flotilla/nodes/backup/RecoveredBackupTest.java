package io.flotilla.nodes.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two of three nodes are lost, and the third was behind. The backup has what it lacks. */
@Tag("long")
@Timeout(240)
class RecoveredBackupTest {
  @Test
  void theCommandsThatARecoveryPrintsBringTheLostEventsBack(@TempDir Path dir) throws Exception {
    try (BackedCluster cluster = new BackedCluster(3, dir.resolve("nodes"))) {
      cluster.start(dir.resolve("bucket"), Duration.ofDays(7));
      cluster.create("orders");
      cluster.publish("orders", "everywhere");
      cluster.commit("readers", "orders", 1);
      cluster.run(0, "cluster health --wait");
      cluster.nodes.stop(1);
      cluster.publish("orders", "in the backup");
      cluster.now();
      List.of(2, 3).forEach(cluster.nodes::kill);
      CompletableFuture<Void> survivor = cluster.nodes.begin(1);
      await()
          .atMost(BackedCluster.PATIENCE)
          .untilAsserted(() -> cluster.run(3, "cluster recover --dry-run"));

      String recovered = cluster.run(0, "cluster recover --give-up 2,3");
      survivor.join();
      cluster.now();
      String restored = cluster.run(0, printed(recovered, "topic restore"));

      assertThat(cluster.values("orders-lost")).containsExactly("0=everywhere", "1=in the backup");
      cluster.nodes.wipe(2);
      cluster.nodes.wipe(3);
      List.of(cluster.nodes.begin(2), cluster.nodes.begin(3)).forEach(CompletableFuture::join);
      cluster.run(0, printed(restored, "topic alter"));
      cluster.run(0, printed(restored, "topic alter orders-lost --reset"));
      cluster.run(0, printed(recovered, "cluster health"));
      cluster.run(0, printed(cluster.run(0, "backup status"), "backup accept") + " --yes");
      cluster.now();
      assertThat(cluster.verify()).isEmpty();
    }
  }

  private static String printed(String output, String command) {
    assertThat(output).contains(command);
    return output.substring(output.indexOf(command)).lines().findFirst().orElseThrow();
  }
}
