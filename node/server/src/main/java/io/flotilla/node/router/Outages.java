package io.flotilla.node.router;

import com.google.common.collect.Maps;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.PartitionId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The Raft groups that have had no leader for longer than an election takes, as this node sees it.
 * Clients are steered around their partitions. Only a hint. Thread-safe.
 */
public final class Outages {

  public static final Duration CHECK_EVERY = Duration.ofSeconds(1);
  private static final long ELECTION_MS = 4_000;

  private final Router router;

  /** By Raft group. It counts checks, so a pause of this process is no outage. */
  private volatile Map<Long, Long> offlineMs = Map.of();

  Outages(Router router) {
    this.router = router;
  }

  /** Called by one thread, each {@link #CHECK_EVERY}. */
  public void check() {
    Map<Long, Long> next = new HashMap<>();
    for (RaftGroupInfo group : router.image().groups().values()) {
      if (!group.partitions().isEmpty() && router.isOffline(group.partitions().get(0))) {
        next.put(group.group(), offlineMs.getOrDefault(group.group(), 0L) + CHECK_EVERY.toMillis());
      }
    }
    offlineMs = next;
  }

  public Set<Long> raftGroups() {
    return Set.copyOf(Maps.filterValues(offlineMs, ms -> ms > ELECTION_MS).keySet());
  }

  /** How long the partition's outage has lasted; 0 if it has none. */
  public long ms(PartitionId id) {
    RaftGroupInfo group = offlineMs.isEmpty() ? null : router.group(id);
    long ms = group == null ? 0 : offlineMs.getOrDefault(group.group(), 0L);
    return ms > ELECTION_MS && router.isOffline(id) ? ms : 0;
  }
}
