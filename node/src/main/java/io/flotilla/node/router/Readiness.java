package io.flotilla.node.router;

import io.flotilla.node.model.Time;
import io.flotilla.node.raft.group.RaftMemberState;
import io.flotilla.work.TaskThread;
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
 * Decides when {@code /ready} first answers 200, so that the next node may be taken down. By then
 * this node has heard from the metadata's leader. It is a permanent member of each Raft group that
 * was placed on it, and has caught up once with each leader. Topics created later and lost leaders
 * do not change the result. Checks on its own thread until then; reading the result is thread-safe.
 */
public final class Readiness implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Readiness.class);
  private static final Duration LOOK_EVERY = Duration.ofMillis(100);

  /**
   * Any election is over by then. A replica that has data and still knows no leader has nobody to
   * catch up with; waiting on, the nodes of a cluster that starts would wait for each other.
   */
  static final Duration ELECTION_MAX = Duration.ofSeconds(10);

  /** Groups that are asked at once how far they are. */
  private static final int ASKED_MAX = 32;

  /** Of one that does not answer. */
  private static final Duration ANSWER_MAX = Duration.ofSeconds(10);

  private static final String NO_METADATA = "starting: waits for the metadata's leader";

  /** What this node has and should have. Thread-safe; never blocks. */
  interface Replicas {
    /** Completes when this node has applied what the metadata's leader had committed by now. */
    CompletableFuture<Void> hearMetadata();

    /** The groups that the metadata places here, its own included on a voter. */
    Set<Long> placed();

    RaftMemberState memberState(long group);

    /** It is a member, and nothing could take that back. */
    boolean isMember(long group);

    /** Completes when the replica has applied what the group's leader had committed by now. */
    CompletableFuture<Void> catchUp(long group);
  }

  private final Replicas replicas;
  private final Time time;

  /** Groups that are not whole yet. Confined to the thread, as all that follows. */
  private final Set<Long> missing = new HashSet<>();

  private final Set<Long> asked = new HashSet<>();
  private final Map<Long, Long> leaderlessSince = new HashMap<>();
  private boolean asksMetadata;

  /** How many groups were placed here when the metadata was heard; negative until then. */
  private int all = -1;

  private Runnable whenReady = () -> {};
  private volatile String obstacle = NO_METADATA;

  private final TaskThread thread =
      new TaskThread("flotilla-ready", "readiness check failed; retrying");

  Readiness(Replicas replicas, Time time) {
    this.replicas = replicas;
    this.time = time;
  }

  /** Tells there, once. Before start. */
  public void whenReady(Runnable told) {
    whenReady = told;
  }

  /** Begins to look; this node finds itself in the metadata. */
  void start() {
    thread.repeat(Duration.ZERO, LOOK_EVERY, this::look);
  }

  /** What this node waits for, in words; empty = it is whole, or has been. */
  public String obstacle() {
    return obstacle;
  }

  /** It has been whole since its start, and is a member, for good, of all groups placed here. */
  public boolean isSettled() {
    return obstacle.isEmpty() && replicas.placed().stream().allMatch(replicas::isMember);
  }

  private void look() {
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
      judge(group, memberState);
    }
    if (missing.isEmpty()) {
      whenReady.run();
      obstacle = "";
      LOG.info("node is ready: its replicas have caught up groups={}", all);
      thread.finish();
    } else {
      obstacle =
          ("starting: %d of %d Raft groups are whole here;"
                  + " %d are being rebuilt or wait to be let in, %d catch up")
              .formatted(all - missing.size(), all, outside, Math.max(0, missing.size() - outside));
    }
  }

  private void judge(long group, RaftMemberState memberState) {
    if (memberState != RaftMemberState.LEADERLESS) {
      leaderlessSince.remove(group);
    }
    if (memberState == RaftMemberState.LED) {
      ask(group);
    } else if (memberState == RaftMemberState.LEADERLESS) {
      long since = leaderlessSince.computeIfAbsent(group, g -> time.nanos());
      if (time.nanos() - since >= ELECTION_MAX.toNanos()) {
        LOG.warn("group has no leader to catch up with group={}", group);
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
          replicas.hearMetadata(),
          done -> {
            asksMetadata = false;
            if (done) {
              missing.addAll(replicas.placed());
              all = missing.size();
            }
          });
    }
  }

  private void then(CompletableFuture<Void> answer, Consumer<Boolean> next) {
    var unused =
        answer
            .orTimeout(ANSWER_MAX.toMillis(), TimeUnit.MILLISECONDS)
            .whenCompleteAsync(
                (done, fault) -> {
                  next.accept(fault == null);
                  if (fault == null) { // Otherwise it is asked again at the next look.
                    look();
                  }
                },
                thread);
  }

  @Override
  public void close() {
    thread.close();
  }
}
