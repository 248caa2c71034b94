package io.flotilla.node.raft;

import io.flotilla.node.core.Applied;
import io.flotilla.node.raft.group.RaftListener;
import io.flotilla.retry.Backoff;
import io.flotilla.task.RetryLoop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Running replicas whose rows were found to be corrupt. Their Raft logs are intact, so they
 * continue to vote and apply. They serve no reads and give up leadership. Their rows are fetched
 * from a peer, with retries until that succeeds. Thread-safe; never blocks.
 */
final class Quarantine {

  private static final Logger LOG = LoggerFactory.getLogger(Quarantine.class);
  private static final Backoff PAUSE = new Backoff(500, 1_000);

  /** The token of the quarantine's hold on the log. Other holds never use 0. */
  private static final long TOKEN = 0;

  /** Longer than any rebuild. The hold is released when the quarantine ends. */
  private static final Duration HOLD_MAX = Duration.ofDays(30);

  private final LongFunction<@Nullable Replica> replicas;
  private final LongFunction<Applied> applied;
  private final LogPurge logPurge;
  private final Rebuilds rebuilds;
  private final RaftListener listener;
  private final Map<Long, List<String>> peers = new ConcurrentHashMap<>();

  /**
   * @param replicas returns a group's local replica; null if it was removed
   * @param applied returns the last entry that a group's local replica has applied
   */
  Quarantine(
      LongFunction<@Nullable Replica> replicas,
      LongFunction<Applied> applied,
      LogPurge logPurge,
      Rebuilds rebuilds,
      RaftListener listener) {
    this.replicas = replicas;
    this.applied = applied;
    this.logPurge = logPurge;
    this.rebuilds = rebuilds;
    this.listener = listener;
  }

  /**
   * Quarantines a replica, unless it is already quarantined.
   *
   * @param from the peers with intact rows, best first
   */
  void begin(long group, List<String> from) {
    Replica replica = replicas.apply(group);
    if (replica != null && peers.putIfAbsent(group, List.copyOf(from)) == null) {
      replica.quarantined(true);
      // Close and reopen it for readers, so that they switch to another replica.
      listener.rebuilding(group);
      listener.rebuilt(group);
      var unused =
          RetryLoop.until(
                  rebuilds::closed,
                  PAUSE,
                  fault -> LOG.debug("a replica stays in quarantine raftGroup={}", group, fault))
              .run(() -> attempt(group))
              .whenComplete((done, fault) -> end(group, replicas.apply(group)));
    }
  }

  private CompletableFuture<Void> attempt(long group) {
    List<String> from = peers.get(group);
    Replica replica = replicas.apply(group);
    if (from == null || replica == null || rebuilds.closed()) {
      return CompletableFuture.completedFuture(null);
    }
    // Keep the entries applied from now on: they must be replayed on the rebuilt rows.
    logPurge.hold(group, TOKEN, 0, HOLD_MAX);
    long index = applied.apply(group).index();
    logPurge.hold(group, TOKEN, index, HOLD_MAX);
    return rebuilds.begin(group, from, index, "events on disk are damaged").thenAccept(at -> {});
  }

  private void end(long group, @Nullable Replica replica) {
    logPurge.hold(group, TOKEN, 0, Duration.ZERO);
    peers.remove(group);
    if (replica != null) {
      replica.quarantined(false);
    }
  }
}
