package io.flotilla.cli.doctor;

import io.flotilla.cli.output.Text;
import io.flotilla.client.ClusterDescription;
import io.flotilla.doctor.Check;
import io.flotilla.doctor.Checks;
import io.flotilla.doctor.Evidence;
import io.flotilla.doctor.Finding;
import io.flotilla.doctor.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The output of {@code cluster health}, based on the doctor's availability checks. */
record Health(
    boolean healthy,
    String message,
    List<Reason> problems,
    int nodes,
    int partitions,
    long waitedMs) {

  /**
   * The verdict at which each check makes the cluster unhealthy. A missing replica counts even if
   * all partitions are available, because a script that continued could take down another.
   */
  private static final Map<Check, Verdict> LIMITS =
      Map.of(
          Check.CONNECTION,
          Verdict.FAIL,
          Check.NODE_DOWN,
          Verdict.FAIL,
          Check.METADATA_LEADERLESS,
          Verdict.WARN,
          Check.PARTITIONS_LEADERLESS,
          Verdict.FAIL,
          Check.REPLICA_DAMAGED,
          Verdict.FAIL,
          Check.REPLICA_DIVERGED,
          Verdict.FAIL,
          Check.UNDER_REPLICATED,
          Verdict.WARN,
          Check.FOLLOWERS_BEHIND,
          Verdict.WARN,
          Check.DISK_FULL_SOON,
          Verdict.FAIL);

  static Health of(Evidence evidence) {
    List<Reason> problems =
        Checks.all(evidence).stream().filter(Health::isBlocking).map(Reason::of).toList();
    ClusterDescription cluster = evidence.cluster();
    int nodes = cluster == null ? 0 : cluster.nodes().size();
    int partitions = cluster == null ? 0 : cluster.partitionCount();
    String message =
        problems.isEmpty()
            ? "healthy: "
                + (nodes == 1 ? "its node answers" : "all " + nodes + " nodes answer")
                + ", "
                + Text.count(partitions, "partition")
                + (partitions == 1 ? " has" : " have")
                + " a leader and all replicas"
            : "not healthy: " + problems.get(0).because();
    return new Health(problems.isEmpty(), message, problems, nodes, partitions, 0);
  }

  /**
   * The server was reachable but the call failed, usually because nodes are starting or stopping.
   */
  static Health failed(@Nullable String problem) {
    String because = problem == null ? "the cluster could not be described" : problem;
    return new Health(
        false, "not healthy: " + because, List.of(Reason.of(Check.CONNECTION, because)), 0, 0, 0);
  }

  private static boolean isBlocking(Finding finding) {
    Verdict limit = LIMITS.get(finding.check());
    return limit != null && finding.verdict().compareTo(limit) >= 0;
  }

  Health after(Duration waited) {
    return new Health(healthy, message, problems, nodes, partitions, waited.toMillis());
  }

  List<String> text() {
    List<String> lines = new ArrayList<>();
    lines.add(Text.printable(message));
    for (Reason problem : problems) {
      lines.add("  because " + Text.printable(problem.because()) + " (" + problem.cause() + ")");
      lines.add("  do      " + problem.hint());
    }
    return lines;
  }
}
