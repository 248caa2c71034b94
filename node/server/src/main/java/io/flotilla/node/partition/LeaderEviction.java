package io.flotilla.node.partition;

import com.google.common.hash.Hashing;
import io.flotilla.node.model.Time;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.Follower;
import io.flotilla.node.raft.group.NodeConditions;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.proto.internal.v1.Condition;
import io.flotilla.retry.Backoff;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the leaderships of a degraded node to fitter members. A transfer needs Ratis' lock and the
 * link, so a slow leader resigns if its transfer does not end soon. Each attempt stops the group's
 * writes, so attempts have growing pauses. Confined to the balancer's thread, which neither logs
 * here nor waits for Ratis.
 */
final class LeaderEviction implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderBalancer.class);
  private static final Duration TRANSFER_MAX = Duration.ofMillis(1_500);
  private static final Backoff PAUSE = new Backoff(8_000, 300_000);

  /** The last attempt to give up one group. */
  private record Attempt(
      int number, long term, long resignNanos, long nextNanos, CompletableFuture<?> call) {}

  private final String peerId;
  private final NodeConditions conditions;
  private final Time time;
  private final Map<Long, Attempt> attempts = new HashMap<>();

  /** Waits for Ratis' locks, with a thread for each transfer or step-down in progress. */
  private final ExecutorService blocking =
      Executors.newCachedThreadPool(TaskThread.daemons("flotilla-hand-over"));

  LeaderEviction(String peerId, NodeConditions conditions, Time time) {
    this.peerId = peerId;
    this.conditions = conditions;
    this.time = time;
  }

  /** Takes the next steps. The metadata goes first, since it tells clients of the new leaders. */
  void check(List<Replica> replicas, int nodes) {
    if (!conditions.isDegraded()) {
      attempts.clear();
    } else if (conditions.mustYield(nodes)) {
      attempts.keySet().retainAll(replicas.stream().map(Replica::group).toList());
      replicas.stream()
          .filter(Replica::isLeader)
          .sorted(Comparator.comparing(replica -> replica.group() != RaftGroupIds.METADATA))
          .forEach(replica -> successor(replica).ifPresent(peer -> evict(replica, peer)));
    }
  }

  /** Whether this node is slow, and has begun to give up its current term in the group. */
  boolean hasBegun(Replica replica) {
    Attempt last = attempts.get(replica.group());
    return last != null
        && last.term == replica.status().term()
        && NodeConditions.isSlow(conditions.own());
  }

  /** The fittest follower, if it is fitter than this node, and a majority is not slow. */
  private Optional<String> successor(Replica replica) {
    int own = conditions.own().getConditionValue();
    // Any leader is better than a hung one. Behind a bad link, followers lag because of the leader.
    boolean mayLag =
        own == Condition.CONDITION_HUNG_DISK_VALUE || own == Condition.CONDITION_SLOW_LINK_VALUE;
    int limit =
        own == Condition.CONDITION_HUNG_DISK_VALUE ? own : Condition.CONDITION_SLOW_LINK_VALUE;
    List<String> fit =
        replica.followers().stream()
            .sorted(
                Comparator.<Follower>comparingInt(one -> replica.health().unfitness(one.peer()))
                    .thenComparing(one -> !replica.isCaughtUp(one.peer()))
                    .thenComparingInt(one -> spread(replica.group(), one.peer())))
            .map(Follower::peer)
            .filter(peer -> replica.health().unfitness(peer) < limit)
            .filter(peer -> mayLag || replica.isCaughtUp(peer))
            .toList();
    boolean counts = !NodeConditions.isSlow(conditions.own());
    return fit.stream()
        .findFirst()
        .filter(
            best ->
                replica.health().unfitness(best) < own
                    && replica.isMajority(
                        peer -> fit.contains(peer) || (counts && peer.equals(peerId))));
  }

  /** An order that differs between groups, so that one node does not get them all. */
  private static int spread(long group, String peer) {
    return Hashing.murmur3_32_fixed().hashUnencodedChars(group + peer).asInt();
  }

  private void evict(Replica replica, String successor) {
    long now = time.nanos();
    long term = replica.status().term();
    Attempt last = attempts.get(replica.group());
    if (last != null && last.term == term && NodeConditions.isSlow(conditions.own())) {
      if (now - last.resignNanos >= 0) {
        replica.resign(term, blocking);
      }
    } else if (last == null || (now - last.nextNanos >= 0 && last.call.isDone())) {
      int number = last == null ? 1 : last.number + 1;
      long next = now + TimeUnit.MILLISECONDS.toNanos(PAUSE.afterMs(number));
      var call = transfer(replica, successor);
      attempts.put(
          replica.group(), new Attempt(number, term, now + TRANSFER_MAX.toNanos(), next, call));
    }
  }

  /** Transfers a leadership on another thread. */
  CompletableFuture<?> transfer(Replica replica, String to) {
    long group = replica.group();
    return CompletableFuture.completedFuture(to)
        .thenComposeAsync(replica::transferLeadership, blocking)
        .whenComplete(
            (done, fault) ->
                LOG.info("leadership transfer raftGroup={} to={} done={}", group, to, done, fault));
  }

  @Override
  public void close() {
    blocking.shutdown();
  }
}
