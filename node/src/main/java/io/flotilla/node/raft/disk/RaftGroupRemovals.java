package io.flotilla.node.raft.disk;

import io.flotilla.node.store.Store;
import io.flotilla.node.store.WriteBatch;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks groups that were removed on purpose, until nothing on disk refers to them. How far a group
 * was applied stands in the store, which goes back to its last flush when the node is killed; found
 * without a log, such a group would count as damaged, and on all nodes at once, for a topic is
 * deleted on all of them. So that it is removed is durable first, and forgotten last. Thread-safe.
 */
public final class RaftGroupRemovals {

  private final Store store;
  private final DurableIndexWriter durableIndexes;
  private final Set<Long> begun = ConcurrentHashMap.newKeySet();
  private final Set<Long> dropped = ConcurrentHashMap.newKeySet();

  public RaftGroupRemovals(Store store, DurableIndexWriter durableIndexes) {
    this.store = store;
    this.durableIndexes = durableIndexes;
  }

  /** Before the group's log goes. */
  public void begin(long group) {
    begun.add(group);
    durableIndexes.removed(group);
  }

  /** The log is gone, and nobody applies anything of the group any more. */
  public void end(long group) {
    try (WriteBatch batch = store.newBatch()) {
      RaftGroupRows.drop(group, batch); // All: the group may live on elsewhere, and come back.
      store.commit(batch);
    }
    dropped.add(group);
    begun.remove(group);
  }

  /** It did not come to its end: the next start would delete what the group has by then. */
  public boolean isInterrupted(long group) {
    return begun.contains(group);
  }

  /** Of which the next flush makes durable that they are gone from the store. */
  public Set<Long> pending() {
    return Set.copyOf(dropped);
  }

  /** The store was flushed since these were pending. */
  public void durable(Set<Long> groups) {
    if (!groups.isEmpty()) {
      durableIndexes.forget(groups);
      dropped.removeAll(groups);
    }
  }
}
