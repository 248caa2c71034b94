package io.flotilla.node.membership;

import com.google.common.base.Throwables;
import io.flotilla.node.model.Time;
import io.flotilla.node.raft.group.RaftMemberState;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when {@code /ready} first returns 200, which lets a rolling restart continue with the
 * next node. By then this node has been in contact with the metadata leader. It is a committed
 * member of each Raft group that is assigned to it, and has caught up once with each leader. Topics
 * created later and lost leaders do not change the result. Checks on its own thread until the node
 * is ready; reading the result is thread-safe.
 */
public final class Readiness implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Readiness.class);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  /**
   * Any election has ended after this time. A replica with data that still knows no leader cannot
   * catch up. If it kept waiting, the nodes of a starting cluster would wait for each other.
   */
  static final Duration ELECTION_MAX = Duration.ofSeconds(10);

  /** The limit on Raft groups that are queried for their progress concurrently. */
  private static final int ASKED_MAX = 32;

  /** The timeout for a Raft group that does not respond. */
  private static final Duration RESPONSE_MAX = Duration.ofSeconds(10);

  private static final Duration LOG_EVERY = Duration.ofSeconds(15);

  private static final String NO_METADATA = "starting: waiting for a metadata leader";

  /** The replicas that this node has and should have. Thread-safe; never blocks. */
  interface Replicas {
    /** Completes when this node has applied all that the metadata leader has committed so far. */
    CompletableFuture<Void> syncMetadata();

    /**
     * The Raft groups that are assigned to this node. On a voter, this includes the metadata group.
     */
    Set<Long> placed();

    RaftMemberState memberState(long group);

    /** Whether this node is a member of the group, and that can no longer be rolled back. */
    boolean isMember(long group);

    /** Completes when the replica has applied all that the group's leader has committed so far. */
    CompletableFuture<Void> catchUp(long group);
  }

  private final Replicas replicas;
  private final Time time;

  /** Groups that have not caught up yet. Confined to the thread, like all fields below. */
  private final Set<Long> missing = new HashSet<>();

  private final Set<Long> asked = new HashSet<>();
  private final Map<Long, Long> leaderlessSince = new HashMap<>();
  private boolean asksMetadata;
  private String lastFailure = "none";

  /** The number of groups assigned here when the metadata caught up; negative until then. */
  private int all = -1;

  private Runnable whenReady = () -> {};
  private volatile String obstacle = NO_METADATA;

  private final TaskThread thread =
      new TaskThread("flotilla-ready", "readiness check failed; retrying");

  public Readiness(Replicas replicas, Time time) {
    this.replicas = replicas;
    this.time = time;
  }

  /** Sets a callback that runs once, when the node becomes ready. Call before start. */
  public void whenReady(Runnable callback) {
    whenReady = callback;
  }

  /** Starts the checks. Called once this node is registered in the metadata. */
  void start() {
    thread.repeat(Duration.ZERO, CHECK_INTERVAL, this::check);
    thread.repeat(LOG_EVERY, LOG_EVERY, this::logObstacle);
  }

  private void logObstacle() {
    if (!obstacle.isEmpty()) {
      var some = missing.stream().limit(5).map(one -> one + " " + replicas.memberState(one));
      LOG.info("{} raftGroups={} lastFailure={}", obstacle, some.toList(), lastFailure);
    }
  }

  /** Why this node is not ready; empty once it has become ready. */
  public String obstacle() {
    return obstacle;
  }

  /** Whether this node has become ready, and is a committed member of all groups assigned to it. */
  public boolean isSettled() {
    return obstacle.isEmpty() && replicas.placed().stream().allMatch(replicas::isMember);
  }

  private void check() {
    if (obstacle.isEmpty()) {
      return;
    }
    if (all < 0) {
      askMetadata();
      return;
    }
    missing.retainAll(replicas.placed()); // Topics may be deleted meanwhile.
    int outside = 0;
    for (long group : Set.copyOf(missing)) {
      RaftMemberState memberState = replicas.memberState(group);
      outside += memberState == RaftMemberState.OUTSIDE ? 1 : 0;
      checkGroup(group, memberState);
    }
    if (missing.isEmpty()) {
      whenReady.run();
      obstacle = "";
      LOG.info("node is ready: its replicas have caught up raftGroups={}", all);
      thread.finish();
    } else {
      obstacle =
          ("starting: %d of %d Raft groups are ready here; %d are being rebuilt or waiting to join,"
                  + " %d are catching up")
              .formatted(all - missing.size(), all, outside, Math.max(0, missing.size() - outside));
    }
  }

  private void checkGroup(long group, RaftMemberState memberState) {
    if (memberState != RaftMemberState.LEADERLESS) {
      leaderlessSince.remove(group);
    }
    if (memberState == RaftMemberState.LED) {
      ask(group);
    } else if (memberState == RaftMemberState.LEADERLESS) {
      long since = leaderlessSince.computeIfAbsent(group, g -> time.nanos());
      if (time.nanos() - since >= ELECTION_MAX.toNanos()) {
        LOG.warn("Raft group has no leader; readiness no longer waits for it raftGroup={}", group);
        missing.remove(group);
      }
    }
  }

  private void ask(long group) {
    if (asked.size() < ASKED_MAX && asked.add(group)) {
      then(
          replicas.catchUp(group),
          done -> {
            asked.remove(group);
            if (done) {
              missing.remove(group);
            }
          });
    }
  }

  private void askMetadata() {
    if (!asksMetadata) {
      asksMetadata = true;
      then(
          replicas.syncMetadata(),
          done -> {
            asksMetadata = false;
            if (done) {
              missing.addAll(replicas.placed());
              all = missing.size();
            }
          });
    }
  }

  private void then(CompletableFuture<Void> response, Consumer<Boolean> next) {
    var unused =
        response
            .orTimeout(RESPONSE_MAX.toMillis(), TimeUnit.MILLISECONDS)
            .whenCompleteAsync(
                (done, fault) -> {
                  next.accept(fault == null);
                  if (fault == null) { // After a failure, the next check tries again.
                    check();
                  } else {
                    lastFailure = Throwables.getRootCause(fault).toString();
                  }
                },
                thread);
  }

  @Override
  public void close() {
    thread.close();
  }
}
