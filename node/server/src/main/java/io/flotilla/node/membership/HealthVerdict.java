package io.flotilla.node.membership;

import io.flotilla.proto.internal.v1.Condition;
import io.flotilla.proto.internal.v1.NodeHealth;
import io.flotilla.proto.internal.v1.NodeReport;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides once a second whether this node is degraded: much slower than the other nodes. Has no
 * clock and does no I/O. Confined to one thread.
 */
final class HealthVerdict {

  static final long LINK_MS_MAX = 100;
  static final int FACTOR = 5;
  private static final long DISK_MS_MAX = 50;
  private static final long HUNG_MS = 3_000;
  private static final long HEARD_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** Each step of a probe may wait for a processor once. */
  private static final int STALLS_PER_PROBE = 3;

  private static final int HOLD_SECONDS = 60;
  private static final int HOLD_SECONDS_MAX = 1_800;
  private static final int RELAPSE_SECONDS = 3_600;

  /**
   * This node's measurements, in milliseconds.
   *
   * @param diskMs the sustained time of a synced write
   * @param diskWaitMs for how long the disk has completed no write, while this process ran
   * @param linkMs the sustained delay of the link to each probed node
   * @param stallMs how late this process' timers occasionally were
   * @param catchingUp this node has started, leads nothing, and loads its disk and links fully
   */
  record Figures(
      long diskMs, long diskWaitMs, List<Long> linkMs, long stallMs, boolean catchingUp) {}

  private final int nodeId;
  private @Nullable NodeHealth fault;
  private long goodSeconds = HOLD_SECONDS_MAX + RELAPSE_SECONDS;
  private int holdSeconds = HOLD_SECONDS;
  private int warmUpSeconds;

  HealthVerdict(int nodeId) {
    this.nodeId = nodeId;
  }

  /**
   * Takes one second's measurements, and returns the condition with its reason.
   *
   * @param mark an operator's verdict; null if there is none
   */
  NodeHealth next(Figures own, List<NodeReport> others, @Nullable Boolean mark) {
    if (Boolean.FALSE.equals(mark)) {
      fault = null;
      goodSeconds = HOLD_SECONDS_MAX + RELAPSE_SECONDS;
      // A leader on a hung disk would stop writes for ever, also the one that removes the mark.
      NodeHealth found = others.isEmpty() ? null : find(own, others);
      return found != null && found.getCondition() == Condition.CONDITION_HUNG_DISK
          ? found
          : NodeHealth.getDefaultInstance();
    }
    warmUpSeconds = own.catchingUp ? Samples.SUSTAINED_SECONDS : Math.max(0, warmUpSeconds - 1);
    if (!others.isEmpty()) {
      record(find(own, others));
    }
    if (fault != null && goodSeconds < Samples.SECONDS) {
      return fault;
    }
    if (mark != null) {
      return health(Condition.CONDITION_MARKED, "an operator has marked it");
    }
    return fault == null
        ? NodeHealth.getDefaultInstance()
        : health(
            Condition.CONDITION_RECOVERING,
            "it must stay well for %d s more, after this: %s"
                .formatted(holdSeconds - goodSeconds, fault.getReason()));
  }

  private void record(@Nullable NodeHealth found) {
    if (found == null) {
      goodSeconds++;
      fault = goodSeconds < holdSeconds ? fault : null;
      return;
    }
    if (fault == null) {
      boolean relapse = goodSeconds < holdSeconds + RELAPSE_SECONDS;
      holdSeconds = relapse ? Math.min(2 * holdSeconds, HOLD_SECONDS_MAX) : HOLD_SECONDS;
    }
    fault = found;
    goodSeconds = 0;
  }

  private @Nullable NodeHealth find(Figures own, List<NodeReport> reports) {
    long writing = reports.stream().filter(other -> wroteDuring(own.diskWaitMs, other)).count();
    if (own.diskWaitMs >= HUNG_MS && 2 * writing > reports.size()) {
      return health(
          Condition.CONDITION_HUNG_DISK,
          "its disk hangs: a write has waited for " + own.diskWaitMs / 1_000 + " s or more");
    }
    if (warmUpSeconds > 0) {
      return null;
    }
    List<NodeHealth> others = reports.stream().map(one -> one.getHello().getHealth()).toList();
    long stallMs = STALLS_PER_PROBE * own.stallMs;
    long disks = median(others.stream().mapToLong(NodeHealth::getDiskMs));
    if (own.diskMs > Math.max(DISK_MS_MAX + stallMs, FACTOR * disks)) {
      return health(
          Condition.CONDITION_SLOW_DISK,
          "its disk is slow: a sync takes %d ms, and %d ms on other nodes"
              .formatted(own.diskMs, disks));
    }
    // One slow link does not say which of its ends is at fault. Nor do nodes that have just hung.
    boolean heard = reports.stream().anyMatch(other -> other.getAgeNanos() < HEARD_NANOS);
    long best = own.linkMs.size() < 2 || !heard ? 0 : Collections.min(own.linkMs);
    long links = median(others.stream().flatMapToLong(this::bestLinkToThirdNodes));
    if (best > Math.max(LINK_MS_MAX + stallMs, FACTOR * links)) {
      return health(
          Condition.CONDITION_SLOW_LINK,
          "its network is slow or loses packets: probes are %d ms late, and %d ms between others"
              .formatted(best, links));
    }
    return null;
  }

  /** Storage that all nodes share may hang for all. A report from before that proves nothing. */
  private static boolean wroteDuring(long waitMs, NodeReport other) {
    long overlapMs = waitMs - TimeUnit.NANOSECONDS.toMillis(other.getAgeNanos());
    NodeHealth health = other.getHello().getHealth();
    return overlapMs >= HUNG_MS / 2
        && FACTOR * Math.max(health.getDiskWaitMs(), health.getDiskMs()) < overlapMs;
  }

  /** Only the best link counts: the others may lead into this node's zone, and share its fault. */
  private LongStream bestLinkToThirdNodes(NodeHealth other) {
    return other.getLinkMsMap().entrySet().stream()
        .filter(link -> link.getKey() != nodeId)
        .mapToLong(Map.Entry::getValue)
        .min()
        .stream();
  }

  /** The upper median. Without values it is so high that nothing is slow beside it. */
  private static long median(LongStream values) {
    long[] sorted = values.sorted().toArray();
    return sorted.length == 0 ? Integer.MAX_VALUE : sorted[sorted.length / 2];
  }

  private static NodeHealth health(Condition condition, String reason) {
    return NodeHealth.newBuilder().setCondition(condition).setReason(reason).build();
  }
}
