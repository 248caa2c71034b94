package io.flotilla.node.raft.group;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftGroupId;

/** The UUIDs that Ratis uses for the groups of this node. Thread-safe. */
public final class RaftGroupUuids {

  private final Map<Long, RaftGroupId> ids = new ConcurrentHashMap<>();

  /** Call it each time that Ratis opens a group. Only the ids of recovered groups take memory. */
  public void opened(RaftGroupId id) {
    ids.compute(
        RaftGroupIds.fromRatis(id),
        (group, last) -> id.equals(RaftGroupIds.toRatis(group)) ? null : id);
  }

  /** The group's Ratis id. For an unknown group, assumes that it was never recovered. */
  public RaftGroupId of(long group) {
    return ids.getOrDefault(group, RaftGroupIds.toRatis(group));
  }
}
