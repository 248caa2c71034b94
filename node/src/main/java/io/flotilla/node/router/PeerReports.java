package io.flotilla.node.router;

import io.flotilla.node.disk.DiskLevel;
import io.flotilla.node.disk.DiskStatus;
import io.flotilla.node.disk.FullDisks;
import io.flotilla.node.model.Time;
import io.flotilla.proto.internal.v1.HelloResponse;
import io.flotilla.proto.internal.v1.NodeDisk;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The last report of each other node: its clock and its disk. Nodes report in their answers to
 * {@link AddressExchange}, which asks every second; whoever needs to know reads it here and asks
 * nobody. A node that is silent for a while counts as not full: it takes nothing anyway, and must
 * not stop the others. Thread-safe; never blocks.
 */
public final class PeerReports {

  private static final Duration SILENT_AFTER = Duration.ofSeconds(5);

  private record Report(long unixMs, long nanos) {}

  private final FullDisks disks;
  private final Time time;
  private final Map<Integer, Report> last = new HashMap<>(); // guarded by this

  /**
   * @param disks is told of them
   */
  public PeerReports(FullDisks disks, Time time) {
    this.disks = disks;
    this.time = time;
  }

  /** A node answered. */
  synchronized void heard(HelloResponse report) { // guards last
    last.put(report.getNodeId(), new Report(report.getTimeUnixMs(), time.nanos()));
    NodeDisk disk = report.getDisk();
    disks.told(
        report.getNodeId(),
        new DiskStatus(
            disk.getFull() ? DiskLevel.FULL : DiskLevel.NORMAL,
            disk.getFreeBytes(),
            disk.getTotalBytes(),
            disk.getRefuseBelowBytes()));
  }

  /** A node did not answer this time. */
  synchronized void missed(int node) { // guards last
    Duration silence = silence(node);
    if (silence != null && silence.compareTo(SILENT_AFTER) > 0) {
      disks.told(node, null);
    }
  }

  /** How long ago a node answered last; null: it has not since this one started. */
  public synchronized @Nullable Duration silence(int node) { // guards last
    Report report = last.get(node);
    return report == null ? null : Duration.ofNanos(time.nanos() - report.nanos);
  }

  /** What time it is by the clocks of the nodes that are heard, in milliseconds since 1970. */
  public synchronized Map<Integer, Long> clocks() { // guards last
    Map<Integer, Long> clocks = new HashMap<>();
    long now = time.nanos();
    last.forEach(
        (node, report) -> {
          Duration age = Duration.ofNanos(now - report.nanos);
          if (age.compareTo(SILENT_AFTER) <= 0) {
            clocks.put(node, report.unixMs + age.toMillis());
          }
        });
    return clocks;
  }
}
