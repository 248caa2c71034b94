package io.flotilla.node.raft.disk;

import io.flotilla.node.core.group.GroupKeys;
import io.flotilla.node.core.log.CarriedPartitions;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;

/** What a Raft group has in the store. Stateless. */
public final class RaftGroupRows {

  private RaftGroupRows() {}

  /**
   * Deletes all of it: whoever joins a group begins with nothing, for it may be given all entries.
   */
  public static void drop(long group, WriteBatch batch) {
    AppliedRow.drop(group, batch);
    if (group == RaftGroupIds.METADATA) {
      batch.deleteRange(Table.METADATA, Keys.FIRST, Keys.last());
    }
    if (Coordinators.isCoordinator(group)) {
      batch.deleteRange(Table.GROUPS, GroupKeys.from(group), GroupKeys.to(group));
    }
    CarriedPartitions.dropAll(group, batch);
  }
}
