package io.flotilla.node.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.flotilla.node.disk.DiskLevel;
import io.flotilla.node.disk.DiskStatus;
import io.flotilla.node.disk.FullDisks;
import io.flotilla.node.model.ManualTime;
import io.flotilla.proto.internal.v1.HelloRequest;
import io.flotilla.proto.internal.v1.NodeDisk;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A node's reports stay valid until it has been silent for a while. */
class PeerReportsTest {

  private static final long NOW = 1_000_000;

  private final ManualTime time = new ManualTime();
  private final FullDisks disks =
      new FullDisks(1, () -> new DiskStatus(DiskLevel.NORMAL, 10, 100, 5));
  private final PeerReports reports = new PeerReports(disks, time);

  private static HelloRequest report(int node, boolean full) {
    return HelloRequest.newBuilder()
        .setNodeId(node)
        .setTimeUnixMs(NOW)
        .setDisk(NodeDisk.newBuilder().setFull(full))
        .build();
  }

  private void onReport(int node, boolean full) {
    reports.add(report(node, full), time.nanos(), 0);
    reports.responded(node);
  }

  @Test
  void aDiskIsFullUntilItsNodeSaysOtherwiseOrIsSilent() {
    onReport(2, true);
    onReport(3, true);
    onReport(3, false);
    assertThat(disks.isFull(2)).isTrue();
    assertThat(disks.isFull(3)).isFalse();

    time.pass(Duration.ofSeconds(5));
    reports.expire();
    assertThat(disks.isFull(2)).as("it may have lost one answer").isTrue();
    time.pass(Duration.ofSeconds(1));
    reports.expire();
    assertThat(disks.isFull(2)).isFalse();
  }

  @Test
  void aClockAdvancesBetweenReportsAndIsForgottenWhenItsNodeIsSilent() {
    onReport(2, false);
    time.pass(Duration.ofSeconds(4));
    onReport(3, false);
    assertThat(reports.clocks()).containsOnly(entry(2, NOW + 4_000), entry(3, NOW));

    time.pass(Duration.ofSeconds(2));
    assertThat(reports.clocks()).containsOnly(entry(3, NOW + 2_000));
    assertThat(reports.silence(2)).isEqualTo(Duration.ofSeconds(6));
    assertThat(reports.silence(4)).as("never heard").isNull();
  }

  @Test
  void aRelayedReportKeepsItsAgeAndNeverReplacesANewerOne() {
    long made = time.nanos();
    time.pass(Duration.ofSeconds(2));
    onReport(3, false);

    reports.add(report(2, true), made, 0);
    reports.add(report(3, true), made, 0);

    assertThat(reports.clocks()).containsOnly(entry(2, NOW + 2_000), entry(3, NOW));
    assertThat(disks.isFull(2)).isTrue();
    assertThat(disks.isFull(3)).isFalse();
  }

  @Test
  void aNodeThatReportsIsSilentWhileItCannotBeReached() {
    reports.add(report(2, false), time.nanos(), 0);
    reports.connected(2);
    assertThat(reports.silence(2)).as("its address may lead to another process").isNull();

    reports.responded(2);
    time.pass(Duration.ofSeconds(9));
    reports.add(report(2, false), time.nanos(), 0);
    assertThat(reports.silence(2)).isEqualTo(Duration.ofSeconds(9));

    reports.connected(2);
    assertThat(reports.silence(2)).isZero();
  }

  /** Otherwise scheduled events would be published early. */
  @Test
  void aClockThatWasReadAtTheEndOfASlowCallIsNotAhead() {
    long sentNanos = time.nanos();
    time.pass(Duration.ofMillis(800));

    reports.add(report(2, false), sentNanos, time.nanos() - sentNanos);

    assertThat(reports.clocks()).containsOnly(entry(2, NOW));
  }
}
