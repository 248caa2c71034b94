package io.flotilla.node.membership;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.router.Route;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.HelloRequest;
import io.flotilla.proto.internal.v1.HelloResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays a graceful shutdown until the replicas of other nodes have caught up. While another node
 * rebuilds its replicas, stopping this node could leave Raft groups without a majority. So if only
 * some nodes are stopping, they stop one after the other, and publishing continues. If the whole
 * cluster is stopping, no node waits. A node does not wait for a peer that has long been
 * unreachable. Blocks the thread that stops the node; the node keeps serving meanwhile.
 */
public final class ShutdownDelay {

  private static final Logger LOG = LoggerFactory.getLogger(ShutdownDelay.class);
  private static final Duration ASK_EVERY = Duration.ofMillis(200);

  /** The wait is logged after this time. By then, a shutdown of all nodes has been detected. */
  private static final Duration LOG_AFTER = Duration.ofSeconds(1);

  /** A hung node must not use up this node's time for shutting down. */
  private static final Duration RESPONSE_MAX = Duration.ofMillis(500);

  /** A node that is unresponsive for longer counts as lost, unless it announced a shutdown. */
  private static final Duration SILENT_MAX = Duration.ofSeconds(25);

  /**
   * Stop waiting after this long without a metadata leader, since no node can rejoin without one.
   */
  private static final Duration LEADERLESS_MAX = Duration.ofSeconds(3);

  private final Router router;
  private final Readiness readiness;

  /** Other nodes that began to shut down, and have not come back. Confined to the thread. */
  private final Set<Integer> leaving = new HashSet<>();

  private volatile boolean begun;
  private volatile boolean decided;

  ShutdownDelay(Router router, Readiness readiness) {
    this.readiness = readiness;
    this.router = router;
  }

  /** Whether this node's shutdown has begun. */
  public boolean begun() {
    return begun;
  }

  /** Whether this node has stopped waiting. Other nodes must then no longer rely on it. */
  public boolean isDecided() {
    return decided;
  }

  /**
   * Returns when no other node needs this one, or after the timeout.
   *
   * @param silence how long a node has been silent; see {@code PeerReports.silence}
   */
  public void await(Duration atMost, IntFunction<@Nullable Duration> silence) {
    begun = true;
    long begin = System.nanoTime();
    long ledAt = begin;
    boolean logged = false;
    Set<Integer> awaited = decide(silence);
    while (!awaited.isEmpty()) {
      long now = System.nanoTime();
      if (!logged && now - begin > LOG_AFTER.toNanos()) {
        logged = true;
        LOG.warn(
            "delaying shutdown for at most {} s until other replicas catch up nodes={}",
            atMost.toSeconds(),
            awaited);
      }
      ledAt = router.metadataLeader() instanceof Route.Nowhere ? ledAt : now;
      if (now - begin >= atMost.toNanos() || now - ledAt > LEADERLESS_MAX.toNanos()) {
        LOG.warn(
            "shutting down before other replicas have caught up: partitions may have no majority"
                + " until this node is back nodes={}",
            awaited);
        decided = true;
        return;
      }
      try {
        TimeUnit.MILLISECONDS.sleep(ASK_EVERY.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
      awaited = decide(silence);
    }
  }

  /**
   * Queries the other nodes again after making the decision visible. So if two nodes decide at the
   * same time, at least one of them sees the other's decision.
   */
  private Set<Integer> decide(IntFunction<@Nullable Duration> silence) {
    Set<Integer> awaited = awaited(silence);
    if (awaited.isEmpty()) {
      decided = true;
      awaited = awaited(silence);
      decided = awaited.isEmpty();
    }
    return awaited;
  }

  /** The nodes that must catch up or come back before this one may stop. */
  private Set<Integer> awaited(IntFunction<@Nullable Duration> silence) {
    List<HelloResponse> others = ask();
    Set<Integer> away = new HashSet<>(router.image().nodes().keySet());
    away.remove(router.nodeId());
    for (HelloResponse other : others) {
      away.remove(other.getNodeId());
      if (other.getLeaving()) {
        leaving.add(other.getNodeId());
      } else {
        leaving.remove(other.getNodeId());
      }
    }
    // Do not wait for nodes that were already lost. Wait for stopped nodes only if some nodes stay.
    away.removeIf(node -> !leaving.contains(node) && !isShort(silence.apply(node)));
    if (leaving.containsAll(away) && others.stream().allMatch(HelloResponse::getLeaving)) {
      return Set.of(); // The whole cluster is being stopped.
    }
    Set<Integer> whole =
        others.stream()
            .filter(this::stays)
            .map(HelloResponse::getNodeId)
            .collect(Collectors.toSet());
    Set<Integer> awaited = new TreeSet<>();
    others.stream()
        .filter(other -> !other.getSettled() && !other.getLeaving())
        .forEach(other -> awaited.add(other.getNodeId()));
    for (Set<Integer> members : groups()) {
      long left = members.stream().filter(whole::contains).count();
      if (members.size() > 2 && 2 * left <= members.size()) {
        members.stream()
            .filter(node -> !whole.contains(node))
            .filter(
                node -> away.contains(node) || others.stream().anyMatch(o -> o.getNodeId() == node))
            .forEach(awaited::add);
      }
    }
    return awaited;
  }

  private static boolean isShort(@Nullable Duration silence) {
    return silence != null && silence.compareTo(SILENT_MAX) < 0;
  }

  /**
   * Whether this node can rely on the other one staying up. If several nodes are stopping, the one
   * with the lowest id restarts first. A node that has not caught up goes even earlier, since no
   * group depends on it.
   */
  private boolean stays(HelloResponse other) {
    return other.getSettled()
        && !router.conditions().hangs(other.getNodeId())
        && !other.getStopping()
        && (!other.getLeaving() || other.getNodeId() > router.nodeId() || !readiness.isSettled());
  }

  /** The nodes of each Raft group with a replica here, including the metadata group. */
  private Set<Set<Integer>> groups() {
    MetadataImage image = router.image();
    Set<Set<Integer>> groups = new HashSet<>();
    groups.add(image.voters().stream().map(NodeInfo::nodeId).collect(Collectors.toSet()));
    image.groups().values().forEach(group -> groups.add(Set.copyOf(group.nodeIds())));
    groups.removeIf(nodes -> !nodes.contains(router.nodeId()));
    return groups;
  }

  /** Queries the other nodes now, since their cached reports may predate a restart. */
  private List<HelloResponse> ask() {
    HelloRequest request = HelloRequest.getDefaultInstance(); // Works for a removed node, too.
    return PeerPoll.askOthers(router, RESPONSE_MAX, peer -> peer.hello(request));
  }
}
