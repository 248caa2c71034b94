package io.flotilla.node.router;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.HelloRequest;
import io.flotilla.proto.internal.v1.HelloResponse;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays a graceful shutdown until the replicas of other nodes have caught up. One may be
 * rebuilding from this node, and without both their groups have no majority. So nodes that are
 * restarted in turn, or all at the same moment, stop one after the other, and publishing goes on.
 * When all nodes are asked to stop, none waits. Nor is a node awaited that has been silent for
 * long. Blocks the thread that stops the node, which serves meanwhile.
 */
public final class ShutdownDelay {

  private static final Logger LOG = LoggerFactory.getLogger(ShutdownDelay.class);
  private static final Duration ASK_EVERY = Duration.ofMillis(200);

  /** When all are being stopped they know it by then. */
  private static final Duration SAY_AFTER = Duration.ofSeconds(1);

  /** One that hangs must not cost this node the time that it has to stop. */
  private static final Duration ANSWER_MAX = Duration.ofMillis(500);

  /** Who was not seen to stop, and is silent for longer, is lost. */
  private static final Duration SILENT_MAX = Duration.ofSeconds(25);

  /** Without a leader of the metadata for so long nobody is let in: waiting would not help. */
  private static final Duration LEADERLESS_MAX = Duration.ofSeconds(3);

  private final Router router;

  /** Other nodes that were asked to stop, and have not come back. Confined to the thread. */
  private final Set<Integer> leaving = new HashSet<>();

  private volatile boolean begun;
  private volatile boolean decided;

  ShutdownDelay(Router router) {
    this.router = router;
  }

  /** This node was asked to stop. */
  public boolean begun() {
    return begun;
  }

  /** It waits for nobody any more, so nobody may count on it. */
  public boolean isDecided() {
    return decided;
  }

  /**
   * Returns when no other node needs this one any more, or after this time.
   *
   * @param silence how long ago another node answered last; null: it has not since the start
   */
  public void await(Duration atMost, IntFunction<@Nullable Duration> silence) {
    begun = true;
    long begin = System.nanoTime();
    long ledAt = begin;
    boolean told = false;
    Set<Integer> awaited = decide(silence);
    while (!awaited.isEmpty()) {
      long now = System.nanoTime();
      if (!told && now - begin > SAY_AFTER.toNanos()) {
        told = true;
        LOG.warn(
            "node stops when the replicas of others have caught up, in {} s at most " + "nodes={}",
            atMost.toSeconds(),
            awaited);
      }
      ledAt = router.metadataLeader() instanceof Route.Nowhere ? ledAt : now;
      if (now - begin >= atMost.toNanos() || now - ledAt > LEADERLESS_MAX.toNanos()) {
        LOG.warn(
            "node stops before the replicas of others have caught up: partitions may have "
                + "no majority until it is back nodes={}",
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
   * Asks again once the others can see that this node stops: one that decided at the same moment
   * sees it, or is seen.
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

  /** The nodes that are not whole while this one is needed. */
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
    // Those that were lost before are not waited for, others that have left only if some stay.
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
   * Of several nodes that are to stop the one with the lowest id goes first, and comes back; but
   * before it one that is not whole, for nobody misses that.
   */
  private boolean stays(HelloResponse other) {
    return other.getSettled()
        && !other.getStopping()
        && (!other.getLeaving()
            || other.getNodeId() > router.nodeId()
            || !router.readiness().isSettled());
  }

  /** The nodes of each Raft group with a replica here, the metadata's included. */
  private Set<Set<Integer>> groups() {
    MetadataImage image = router.image();
    Set<Set<Integer>> groups = new HashSet<>();
    groups.add(image.voters().stream().map(NodeInfo::nodeId).collect(Collectors.toSet()));
    image.groups().values().forEach(group -> groups.add(Set.copyOf(group.nodeIds())));
    groups.removeIf(nodes -> !nodes.contains(router.nodeId()));
    return groups;
  }

  /** Asks now: what was reported last may be of before a restart. */
  private List<HelloResponse> ask() {
    HelloRequest request = HelloRequest.getDefaultInstance(); // A removed node may ask, too.
    List<ListenableFuture<HelloResponse>> asked = new ArrayList<>();
    for (int node : router.image().nodes().keySet()) {
      if (node != router.nodeId()) {
        try {
          asked.add(
              PeerServiceGrpc.newFutureStub(router.channel(node))
                  .withDeadlineAfter(ANSWER_MAX.toMillis(), TimeUnit.MILLISECONDS)
                  .hello(request));
        } catch (FlotillaException e) {
          LOG.debug("could not get the status of node {}", node, e);
        }
      }
    }
    List<HelloResponse> answers = Futures.getUnchecked(Futures.successfulAsList(asked));
    return Objects.requireNonNull(answers).stream().filter(Objects::nonNull).toList();
  }
}
