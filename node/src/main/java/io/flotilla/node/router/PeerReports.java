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
 * Caches the time and disk status that each of the other nodes last reported. Nodes report in their
 * responses to {@link AddressExchange}, which polls every second. So readers of the cache need no
 * remote call. The disk of a node that is silent for a while counts as not full. That node accepts
 * no writes anyway, and must not block the others. Thread-safe; never blocks.
 */
public final class PeerReports {

  private static final Duration SILENT_AFTER = Duration.ofSeconds(5);

  private record Report(long unixMs, long nanos) {}

  private final FullDisks disks;
  private final Time time;
  private final Map<Integer, Report> last = new HashMap<>(); // guarded by this

  /**
   * @param disks receives the reported disk statuses
   */
  public PeerReports(FullDisks disks, Time time) {
    this.disks = disks;
    this.time = time;
  }

  /** Records a node's response. */
  synchronized void onReport(HelloResponse report) { // guards last
    last.put(report.getNodeId(), new Report(report.getTimeUnixMs(), time.nanos()));
    NodeDisk disk = report.getDisk();
    disks.update(
        report.getNodeId(),
        new DiskStatus(
            disk.getFull() ? DiskLevel.FULL : DiskLevel.NORMAL,
            disk.getFreeBytes(),
            disk.getTotalBytes(),
            disk.getRefuseBelowBytes()));
  }

  /** Records that a node did not respond to this poll. */
  synchronized void missed(int node) { // guards last
    Duration silence = silence(node);
    if (silence != null && silence.compareTo(SILENT_AFTER) > 0) {
      disks.update(node, null);
    }
  }

  /** The time since a node last responded; null if it has not since this node started. */
  public synchronized @Nullable Duration silence(int node) { // guards last
    Report report = last.get(node);
    return report == null ? null : Duration.ofNanos(time.nanos() - report.nanos);
  }

  /** The current time on each responsive node's clock, in milliseconds since 1970. */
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
