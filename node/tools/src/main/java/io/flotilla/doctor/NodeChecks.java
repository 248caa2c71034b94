package io.flotilla.doctor;

import io.flotilla.client.ClusterDescription;
import io.flotilla.client.NodeDescription;
import io.flotilla.client.NodeDescription.DiskState;
import io.flotilla.client.NodeDescription.Load;
import io.flotilla.client.NodeDescription.State;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Health checks of nodes, based on what they report about themselves. Pure. */
public final class NodeChecks {

  /** Smaller clock differences are ignored, because the request itself can take that long. */
  static final Duration CLOCK_WARN = Duration.ofSeconds(1);

  static final Duration CLOCK_FAIL = Duration.ofMinutes(1);

  /** The same threshold as in the Prometheus alert. */
  private static final double FREE_SHARE_WARN = 0.1;

  private static final double LIMIT_SHARE_WARN = 0.8;

  private static final String[] DESCRIBE = {"flotilla", "cluster", "describe"};

  private NodeChecks() {}

  /**
   * Finds nodes that do not respond.
   *
   * @param reached for each server that was tried, why it was unreachable; null if it was reached
   */
  public static Finding down(ClusterDescription cluster, Map<String, @Nullable String> reached) {
    Finding.Collector found = new Finding.Collector(Check.NODE_DOWN).shownBy(DESCRIBE);
    for (NodeDescription node : cluster.nodes()) {
      String at = DisplayFormat.address(node.host(), node.port());
      if (node.state() == State.UNREACHABLE) {
        found.fail(name(node) + " at " + at + " does not answer the others");
      } else if (reached.get(at) != null) {
        found.warn(
            name(node)
                + " runs, but is not reachable from this machine: "
                + at
                + ": "
                + reached.get(at));
      }
    }
    return found.orOk(
        DisplayFormat.count(cluster.nodes().size(), "node")
            + " known, and all of them answer"
            + cluster.nodes().stream()
                .filter(NodeDescription::draining)
                .map(node -> "; " + name(node) + " is drained")
                .collect(Collectors.joining()));
  }

  /** Finds nodes with a slow disk or network, and those that an operator has marked. */
  public static Finding degraded(ClusterDescription cluster) {
    Finding.Collector found = new Finding.Collector(Check.NODE_DEGRADED).shownBy(DESCRIBE);
    StringBuilder ok = new StringBuilder("no disk or link is much slower than the others");
    for (NodeDescription node : cluster.nodes()) {
      if (!node.degradedReason().isEmpty()) {
        found.warn(
            name(node)
                + " is degraded, and leads "
                + DisplayFormat.count(node.leaderCount(), "partition")
                + ": "
                + DisplayFormat.printable(node.degradedReason())
                + (node.mark() == NodeDescription.Mark.DEGRADED
                    ? "; to undo the mark: flotilla node mark " + node.nodeId() + " auto"
                    : ""));
      } else if (node.mark() == NodeDescription.Mark.HEALTHY) {
        ok.append("; ")
            .append(name(node))
            .append(" is marked as healthy, so only a hung disk counts");
      }
    }
    return found.orOk(ok.toString());
  }

  static Finding metadata(ClusterDescription cluster) {
    Finding.Collector found = new Finding.Collector(Check.METADATA_LEADERLESS).shownBy(DESCRIBE);
    if (cluster.metadataLeader() == 0) {
      found.fail("no leader of the metadata is known");
    }
    for (NodeDescription node : cluster.nodes()) {
      if (!node.observer()
          && !cluster.metadataVoters().isEmpty()
          && !cluster.metadataVoters().contains(node.nodeId())) {
        found.warn(name(node) + " has no vote yet: it is catching up on a new or damaged disk");
      }
    }
    return found.orOk(
        "node " + cluster.metadataLeader() + " leads it in term " + cluster.metadataTerm());
  }

  /** Finds disks that are full or nearly full. */
  public static Finding disks(ClusterDescription cluster) {
    Finding.Collector found = new Finding.Collector(Check.DISK_FULL_SOON).shownBy(DESCRIBE);
    double least = 1;
    for (NodeDescription node : cluster.nodes()) {
      if (node.diskState() == DiskState.UNKNOWN) {
        continue; // Another check reports nodes that do not respond.
      }
      double share = (double) node.diskFreeBytes() / Math.max(1, node.diskTotalBytes());
      least = Math.min(least, share);
      String free =
          name(node)
              + " has "
              + DisplayFormat.bytes(node.diskFreeBytes())
              + " free, "
              + percent(share);
      if (node.diskState() == DiskState.FULL) {
        found.fail(free + ": publishing is refused wherever it has a replica");
      } else if (node.diskState() == DiskState.WARN || share < FREE_SHARE_WARN) {
        found.warn(free);
      }
    }
    return found.orOk("at least " + percent(least) + " of every disk is free");
  }

  static Finding clocks(ClusterDescription cluster, @Nullable Duration ahead) {
    Finding.Collector found = new Finding.Collector(Check.CLOCK_SKEW);
    Duration most = Duration.ZERO;
    for (NodeDescription node : cluster.nodes()) {
      Load load = node.load();
      if (load != null) {
        most = max(most, load.clockAhead().abs());
        reportClockSkew(found, name(node), load.clockAhead(), "node " + cluster.answeredBy());
      }
    }
    if (ahead != null) {
      most = max(most, ahead.abs());
      reportClockSkew(found, "node " + cluster.answeredBy(), ahead, "this machine");
    }
    return found.orOk("clocks differ by " + DisplayFormat.duration(most) + " at most (estimated)");
  }

  private static void reportClockSkew(
      Finding.Collector found, String who, Duration ahead, String ofWhom) {
    Duration off = ahead.abs();
    String what =
        who
            + "'s clock is "
            + DisplayFormat.duration(off)
            + (ahead.isNegative() ? " behind that of " : " ahead of that of ")
            + ofWhom;
    if (off.compareTo(CLOCK_FAIL) >= 0) {
      found.fail(what);
    } else if (off.compareTo(CLOCK_WARN) >= 0) {
      found.warn(what);
    }
  }

  private static Duration max(Duration a, Duration b) {
    return a.compareTo(b) >= 0 ? a : b;
  }

  static Finding versions(ClusterDescription cluster) {
    Map<String, List<Integer>> byVersion = new TreeMap<>();
    for (NodeDescription node : cluster.nodes()) {
      byVersion.computeIfAbsent(node.version(), v -> new ArrayList<>()).add(node.nodeId());
    }
    Finding.Collector found = new Finding.Collector(Check.VERSION_MIX).shownBy(DESCRIBE);
    if (byVersion.size() > 1) {
      byVersion.forEach((version, nodes) -> found.warn("nodes " + nodes + " run " + version));
    }
    boolean newer = cluster.features().supported() > cluster.features().current();
    return found.orOk(
        "all nodes run "
            + String.join(", ", byVersion.keySet())
            + (newer ? "; its new features wait for flotilla cluster upgrade" : ""));
  }

  static Finding security(ClusterDescription cluster) {
    Finding.Collector found =
        new Finding.Collector(Check.SECURITY).shownBy("flotilla", "security", "status");
    cluster.securityWarnings().forEach(warning -> found.warn(DisplayFormat.printable(warning)));
    return found.orOk("no node warns of its certificates or of an identity provider");
  }

  static List<Finding> mismatches(ClusterDescription.Mismatches reported) {
    Finding.Collector diverged = new Finding.Collector(Check.REPLICA_DIVERGED);
    Finding.Collector aside = new Finding.Collector(Check.DATA_SET_ASIDE);
    Finding.Collector foreign = new Finding.Collector(Check.FOREIGN_NODE);
    reported.divergedReplicas().forEach(each -> diverged.fail(DisplayFormat.printable(each)));
    reported.setAside().forEach(each -> aside.warn(DisplayFormat.printable(each)));
    reported.rejectedNodes().forEach(each -> foreign.warn(DisplayFormat.printable(each)));
    return List.of(
        diverged.orOk("no replica contradicts its leader"),
        aside.orOk("no node has set events aside"),
        foreign.orOk("no copy or node of another cluster was seen"));
  }

  static Finding limits(ClusterDescription cluster) {
    Finding.Collector found = new Finding.Collector(Check.LIMITS_NEAR);
    for (NodeDescription node : cluster.nodes()) {
      Load load = node.load();
      if (load != null) {
        near(found, node, node.replicaCount(), load.replicasMax(), "replicas");
        near(found, node, load.openFiles(), load.openFilesMax(), "open files");
      }
    }
    return found.orOk("replicas and open files are well below the nodes' limits");
  }

  private static void near(
      Finding.Collector found, NodeDescription node, long has, long most, String what) {
    if (most > 0 && has >= LIMIT_SHARE_WARN * most) {
      found.warn(
          name(node)
              + " has "
              + DisplayFormat.count(has)
              + " of "
              + DisplayFormat.count(most)
              + " "
              + what);
    }
  }

  private static String name(NodeDescription node) {
    return "node " + node.nodeId();
  }

  private static String percent(double share) {
    return (int) Math.floor(share * 100) + " %";
  }
}
