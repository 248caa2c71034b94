package io.flotilla.node.observe;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.Time;
import io.flotilla.node.partition.ReplicaState;
import io.flotilla.node.partition.ReplicaStatus;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.Follower;
import io.flotilla.node.raft.group.RaftGroupStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Samples all replicas of this node once and aggregates the values, in a few microseconds per Raft
 * group. Tracks how long each follower has been lagging. Used by one thread at a time.
 */
final class ReplicaSampler {

  private static final double NANOS_A_SECOND = 1e9;

  /** The values of one sample. */
  record Numbers(
      long replicas,
      long leading,
      long damaged,
      long rebuilding,
      long leaderless,
      long underreplicated,
      long applyLag,
      long followerEntries,
      double followerSeconds) {}

  private record Key(long group, String peer) {}

  private final MetricSources of;
  private final Time time;
  private Map<Key, Long> wellAt = new HashMap<>();

  ReplicaSampler(MetricSources of, Time time) {
    this.of = of;
    this.time = time;
  }

  Numbers numbers() {
    long leaderless = 0;
    long underreplicated = 0;
    long applyLag = 0;
    long followerEntries = 0;
    long longestNanos = 0;
    MetadataImage image = of.images().get();
    Map<Key, Long> seen = new HashMap<>();
    for (long group : of.raft().groups()) {
      Replica replica = of.raft().replica(group);
      if (replica == null) {
        continue; // Removed meanwhile.
      }
      RaftGroupInfo known = image.group(group);
      int partitions = known == null ? 0 : image.visiblePartitions(known).size();
      applyLag = Math.max(applyLag, replica.behindEntries());
      if (isLeaderless(replica.status())) {
        leaderless += partitions;
      }
      if (!replica.isLeader()) {
        continue;
      }
      for (Follower follower : replica.followers()) {
        followerEntries = Math.max(followerEntries, follower.behindEntries());
        longestNanos = Math.max(longestNanos, behindNanos(group, replica, follower.peer(), seen));
      }
      if (known != null && !isWhole(replica, known)) {
        underreplicated += partitions;
      }
    }
    wellAt = seen;
    List<ReplicaStatus> replicas = of.partitions().replicas();
    return new Numbers(
        replicas.size(),
        count(replicas, state -> state == ReplicaState.LEADER),
        count(replicas, state -> state == ReplicaState.DAMAGED),
        count(replicas, state -> state == ReplicaState.JOINING),
        leaderless,
        underreplicated,
        applyLag,
        followerEntries,
        longestNanos / NANOS_A_SECOND);
  }

  private static boolean isLeaderless(RaftGroupStatus status) {
    boolean votes =
        status.role() == RaftGroupStatus.Role.FOLLOWER
            || status.role() == RaftGroupStatus.Role.CANDIDATE;
    return votes && status.leaderPeer().isEmpty();
  }

  private boolean isWhole(Replica replica, RaftGroupInfo group) {
    return group.peers().stream()
        .allMatch(peer -> peer.equals(of.raft().peerId()) || replica.isCaughtUp(peer));
  }

  private long behindNanos(long group, Replica replica, String peer, Map<Key, Long> seen) {
    long now = time.nanos();
    Key key = new Key(group, peer);
    long well = replica.isCaughtUp(peer) ? now : wellAt.getOrDefault(key, now);
    seen.put(key, well);
    return now - well;
  }

  private static long count(List<ReplicaStatus> replicas, Predicate<ReplicaState> which) {
    return replicas.stream().filter(one -> which.test(one.state())).count();
  }
}
