package io.flotilla.node.raft.group;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.model.Time;
import io.flotilla.proto.internal.v1.Condition;
import io.flotilla.proto.state.v1.RaftGroupLeader;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a replica is too stale for readers, and records that it has resigned as the
 * leader. Thread-safe. It takes none of Ratis' locks, which a hung disk can hold.
 */
public final class ReplicaHealth {

  /** A follower serves readers while it has applied what was committed this long ago. */
  private static final long LAG_NANOS_MAX = Duration.ofSeconds(5).toNanos();

  private static final int COMMITS_MAX = 10;

  private record Commit(long index, long nanos) {}

  private final long group;
  private final NodeConditions conditions;
  private final Time time;

  @GuardedBy("this")
  private final Deque<Commit> recent = new ArrayDeque<>();

  /** The index that this replica must have applied. The entry at 0 only lists the members. */
  private volatile long dueIndex;

  private volatile long heardNanos;
  private volatile long resignedTerm = -1;
  private volatile long abstainsUntilNanos;

  public ReplicaHealth(long group, NodeConditions conditions, Time time) {
    this.group = group;
    this.conditions = conditions;
    this.time = time;
    this.abstainsUntilNanos = time.nanos();
    this.heardNanos = time.nanos();
  }

  /** Records a leader's commit index. After a time without contact, it may be of any age. */
  public synchronized void leaderCommitted(long index) {
    long now = time.nanos();
    heardNanos = now;
    while (!recent.isEmpty() && now - recent.getFirst().nanos >= LAG_NANOS_MAX) {
      require(recent.removeFirst().index);
    }
    if (recent.isEmpty()) {
      require(index);
    }
    if (recent.isEmpty() || now - recent.getLast().nanos >= LAG_NANOS_MAX / COMMITS_MAX) {
      recent.add(new Commit(index, now));
    }
  }

  /** Records that a leader has the entry. This replica is stale until it has applied it. */
  public synchronized void require(long index) { // one writer at a time
    dueIndex = Math.max(dueIndex, index);
    heardNanos = time.nanos();
  }

  /** Whether a replica with this applied index lacks what was committed seconds ago. */
  public boolean lags(long applied) {
    return Math.max(0, applied) < dueIndex;
  }

  /** Whether no leader has called for so long that this replica may lag without knowing it. */
  public boolean hearsNoLeader() {
    return time.nanos() - heardNanos > LAG_NANOS_MAX;
  }

  /** The leader that the metadata leader names, if this replica cannot know it itself. */
  public @Nullable RaftGroupLeader toldLeader(long term) {
    return conditions.own().getLacksLeader() && hearsNoLeader()
        ? conditions.otherLeader(group, term)
        : conditions.toldLeader(group, term);
  }

  /** Whether this replica lags or its disk is slow, and a leader elsewhere can serve instead. */
  public boolean isStale(long applied, Supplier<RaftGroupStatus> state) {
    int own = conditions.own().getConditionValue();
    boolean lags = lags(applied);
    boolean cutOff = conditions.own().getLacksLeader() && hearsNoLeader();
    if (!lags && !cutOff && own < Condition.CONDITION_SLOW_DISK_VALUE) {
      return false;
    }
    RaftGroupStatus status = state.get();
    RaftGroupLeader told = toldLeader(status.term());
    if (told == null
        && (status.role() == RaftGroupStatus.Role.LEADER || status.leaderPeer().isEmpty())) {
      return lags
          && status.role() != RaftGroupStatus.Role.LEADER
          && !hearsNoLeader(); // An election.
    }
    int leader = told == null ? NodeIdentity.nodeIdOf(status.leaderPeer()) : told.getNodeId();
    return conditions.of(leader).getConditionValue()
        < (lags || (cutOff && told != null) ? Condition.CONDITION_SILENT_VALUE : own);
  }

  /** Ends this replica's leadership of a term, and keeps it out of elections for a time. */
  public void resign(long term, Duration abstains) {
    abstainsUntilNanos = time.nanos() + abstains.toNanos();
    resignedTerm = term;
  }

  public boolean hasResigned(long term) {
    return term == resignedTerm;
  }

  /** Whether this replica must not ask for votes now. It still votes. */
  public boolean abstains() {
    return time.nanos() - abstainsUntilNanos < 0;
  }

  /** How unfit a member is to lead; 0 if it is fit. See {@link Condition}. */
  public int unfitness(String peer) {
    var health = conditions.of(peer);
    return health.getUnfitGroupsList().contains(group)
        ? Math.max(Condition.CONDITION_SLOW_DISK_VALUE, health.getConditionValue())
        : health.getConditionValue();
  }
}
