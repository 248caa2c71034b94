package io.flotilla.node.membership;

import io.flotilla.node.disk.DiskLevel;
import io.flotilla.node.disk.DiskStatus;
import io.flotilla.node.disk.FullDisks;
import io.flotilla.node.model.IdentityCheck;
import io.flotilla.node.model.Time;
import io.flotilla.proto.internal.v1.HelloRequest;
import io.flotilla.proto.internal.v1.NodeDisk;
import io.flotilla.proto.internal.v1.NodeReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The newest report of each of the other nodes, as {@link ReportExchange} receives them. A report
 * expires after some seconds. The disk of its node then counts as not full: that node accepts no
 * writes anyway, and must not block the others. Thread-safe: its lock guards the maps.
 */
public final class PeerReports {

  private static final Duration EXPIRY = IdentityCheck.EXPIRY;

  private record Report(HelloRequest hello, long nanos) {}

  private final FullDisks disks;
  private final Time time;
  private final Map<Integer, Report> last = new HashMap<>();
  private final Map<Integer, Long> reachedNanos = new HashMap<>();

  public PeerReports(FullDisks disks, Time time) {
    this.disks = disks;
    this.time = time;
  }

  /** Converts a disk's status for other nodes. */
  public static NodeDisk disk(DiskStatus disk) {
    return NodeDisk.newBuilder()
        .setFull(disk.state() == DiskLevel.FULL)
        .setWarn(disk.state() != DiskLevel.NORMAL)
        .setFreeBytes(disk.freeBytes())
        .setTotalBytes(disk.totalBytes())
        .setRejectBelowBytes(disk.rejectBelow())
        .setKeptLogBytes(disk.keptLogBytes())
        .build();
  }

  /**
   * Records a report, unless a newer one is known. A slow call leaves open when it was made. It
   * expires as if that was early. Its clock counts as read late, so that it never seems to be
   * ahead.
   *
   * @param nanos the earliest time at which it was made
   * @param callNanos how much later that may have been
   */
  synchronized boolean add(HelloRequest hello, long nanos, long callNanos) {
    Report known = last.get(hello.getNodeId());
    if (known != null && nanos - known.nanos < 0) {
      return false;
    }
    long thenMs = hello.getTimeUnixMs() - TimeUnit.NANOSECONDS.toMillis(callNanos);
    last.put(
        hello.getNodeId(),
        new Report(hello.toBuilder().clearLeaders().setTimeUnixMs(thenMs).build(), nanos));
    NodeDisk disk = hello.getDisk();
    disks.update(
        hello.getNodeId(),
        new DiskStatus(
            disk.getFull() ? DiskLevel.FULL : DiskLevel.NORMAL,
            disk.getFreeBytes(),
            disk.getTotalBytes(),
            disk.getRejectBelowBytes(),
            disk.getKeptLogBytes()));
    return true;
  }

  /** Forgets the disks of expired reports. */
  synchronized void expire() {
    last.values().stream()
        .filter(this::isExpired)
        .forEach(report -> disks.update(report.hello.getNodeId(), null));
  }

  private boolean isExpired(Report report) {
    return time.nanos() - report.nanos > EXPIRY.toNanos();
  }

  /** Records that a node responded to this one. */
  synchronized void responded(int node) {
    reachedNanos.put(node, time.nanos());
  }

  /** Records that the connection to a node is open. That counts once the node has responded. */
  synchronized void connected(int node) {
    reachedNanos.replace(node, time.nanos());
  }

  /**
   * The time since a node last reported, or since this node could last reach it if that is longer.
   * Null if it has not responded since this node started.
   */
  public synchronized @Nullable Duration silence(int node) {
    Report report = last.get(node);
    Long reached = reachedNanos.get(node);
    return report == null || reached == null
        ? null
        : Duration.ofNanos(Math.max(time.nanos() - report.nanos, time.nanos() - reached));
  }

  /** The reports that have not expired, with their ages. */
  synchronized List<NodeReport> current() {
    long now = time.nanos();
    return last.values().stream()
        .filter(report -> !isExpired(report))
        .map(r -> NodeReport.newBuilder().setHello(r.hello).setAgeNanos(now - r.nanos).build())
        .toList();
  }

  /** The current time on each reporting node's clock, in milliseconds since 1970. */
  public Map<Integer, Long> clocks() {
    Map<Integer, Long> clocks = new HashMap<>();
    for (NodeReport report : current()) {
      long ageMs = TimeUnit.NANOSECONDS.toMillis(report.getAgeNanos());
      clocks.put(report.getHello().getNodeId(), report.getHello().getTimeUnixMs() + ageMs);
    }
    return clocks;
  }
}
