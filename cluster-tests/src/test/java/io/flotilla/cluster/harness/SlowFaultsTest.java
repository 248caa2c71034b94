package io.flotilla.cluster.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Slow links and slow disks are real, as seen by ping and dd. Each can be healed. */
@Tag("campaign")
class SlowFaultsTest {
  @TempDir Path folder;

  @Test
  void delayAndJitterHitOnlyTheLinksOfOneNode() {
    try (NodeNetwork network = network()) {
      network.degrade(
          1, Link.PERFECT.delayedBy(Duration.ofMillis(50)).withJitter(Duration.ofMillis(20)));

      List<Double> times = ping(network, 1, "-c 20 -i 0.1");
      assertThat(Collections.min(times)).isBetween(60.0, Collections.max(times) - 10);
      assertThat(Collections.min(ping(network, 3, "-c 3 -i 0.1"))).isLessThan(30);
      network.heal();
      assertThat(Collections.min(ping(network, 1, "-c 3 -i 0.1"))).isLessThan(30);
    }
  }

  @Test
  void lostPacketsAreNotCountedAsReceived() {
    try (NodeNetwork network = network()) {
      network.degradeOneWay(1, 2, Link.PERFECT.losing(30));

      assertThat(ping(network, 1, "-c 300 -i 0.002 -s 972")).hasSizeBetween(160, 260);
      assertThat(network.bytesReceived(2)).isBetween(160_000L, 260_000L);
      assertThat(network.bytesReceived(3)).isZero();
      assertThat(network.bytesSent(3, 2)).isZero();
    }
  }

  @Test
  void packetsQueueOnAThinLink() {
    try (NodeNetwork network = network()) {
      network.degradeOneWay(1, 2, Link.PERFECT.limitedTo(20_000));

      assertThat(Collections.min(ping(network, 1, "-c 2 -s 10000"))).isBetween(500.0, 900.0);
    }
  }

  @Test
  void aSyncHangsUntilItIsHealed() throws Exception {
    SlowSyncs syncs = new SlowSyncs(folder);
    ProcessBuilder writer = writer(folder);
    writer.environment().putAll(syncs.environment());
    syncs.hang();

    assertHangsUntil(writer, syncs::heal);
  }

  @Test
  void aWriteToAFrozenDiskHangsUntilItThaws() throws Exception {
    LoopDisk.assumeAvailable();
    try (LoopDisk disk = LoopDisk.create(folder.resolve("disk"), 8 << 20)) {
      disk.freeze();

      assertHangsUntil(writer(disk.folder()), disk::thaw);
    }
  }

  private static ProcessBuilder writer(Path into) {
    return new ProcessBuilder(
        "dd", "if=/dev/zero", "of=" + into + "/file", "count=1", "conv=fsync");
  }

  private static void assertHangsUntil(ProcessBuilder writer, Runnable heal)
      throws IOException, InterruptedException {
    Process process = writer.start();
    assertThat(process.waitFor(1, TimeUnit.SECONDS)).isFalse();
    heal.run();
    assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).isZero();
  }

  private static NodeNetwork network() {
    NodeNetwork.assumeAvailable();
    return NodeNetwork.create(3, false);
  }

  /** The round trips to node 2, in milliseconds. */
  private static List<Double> ping(NodeNetwork network, int from, String options) {
    String enter = String.join(" ", network.enter(from));
    return NodeNetwork.sh(enter + " ping -n " + options + " " + network.host(2)).lines().stream()
        .filter(line -> line.contains("time="))
        .map(line -> Double.valueOf(line.replaceAll(".*time=| ms", "")))
        .toList();
  }
}
