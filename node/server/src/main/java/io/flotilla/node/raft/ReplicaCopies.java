package io.flotilla.node.raft;

import io.flotilla.node.raft.disk.SingleCopyRecovery;
import io.flotilla.node.raft.group.PeerNameResolver;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.group.RaftGroupStatus;
import io.flotilla.node.raft.group.RaftListener;
import io.flotilla.node.store.Store;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a local replica when its Raft group has moved to other nodes, or was recovered from
 * another node's replica. Also recovers a group from the local replica, and reopens replicas that
 * Ratis closed by itself. All operations run under the rebuild lock, because rebuilds also replace
 * replicas. Thread-safe; blocks.
 */
public final class ReplicaCopies {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCopies.class);

  private final RaftHost host;
  private final Store store;
  private final Path groups;
  private final RebuildSwitch rebuildSwitch;

  private final RaftGroupLifecycle lifecycle;
  private final RaftListener listener;

  ReplicaCopies(
      RaftHost host,
      Store store,
      Path groups,
      RebuildSwitch rebuildSwitch,
      RaftGroupLifecycle lifecycle,
      RaftListener listener) {
    this.host = host;
    this.rebuildSwitch = rebuildSwitch;

    this.lifecycle = lifecycle;
    this.store = store;
    this.groups = groups;
    this.listener = listener;
  }

  /**
   * Makes the local replica the only member of its group; see {@link SingleCopyRecovery}. A failure
   * stops the process, and the next start completes the recovery.
   *
   * @param recoveries how often the group was recovered, including this time
   */
  public void recover(long group, int recoveries) {
    synchronized (rebuildSwitch) { // excludes removals and rebuilds
      if (recoveries <= host.recoveries(group)) {
        return; // Already done.
      }
      RaftGroupId id = RaftGroupIds.toRatis(group, recoveries);
      LOG.warn(
          "recovering a Raft group with this node as its only member raftGroup={} recoveries={}",
          group,
          recoveries);
      listener.rebuilding(group);
      try {
        lifecycle.close(group);
        host.rebuilds().discard(group);
        store.flush();
        SingleCopyRecovery.begin(groups, id, store, host.peerId());
        lifecycle.add(RaftGroup.valueOf(id, PeerNameResolver.peer(host.peerId())), false);
        host.recovered(group, id);
      } catch (RuntimeException e) {
        listener.fatal("group " + group + " could not be recovered", e);
        throw e;
      } finally {
        listener.rebuilt(group);
      }
    }
  }

  /**
   * Deletes the local replica of a group that was recovered from another node's replica. The new,
   * empty replica waits for that node to add it and send it all data.
   */
  public void joinRecovered(long group, int recoveries) {
    synchronized (rebuildSwitch) { // excludes removals and rebuilds
      if (host.replica(group) != null && recoveries <= host.recoveries(group)) {
        return; // Already done.
      }
      listener.rebuilding(group);
      try {
        if (host.replica(group) != null) {
          listener.discarding(group);
        }
        LOG.warn("discarding the local replica in favour of the recovered one raftGroup={}", group);
        giveUp(group);
        host.addGroup(group, recoveries, List.of());
      } finally {
        listener.rebuilt(group);
      }
    }
  }

  /** Deletes the local replica (log and rows) of a group that has moved to other nodes. */
  public void leave(long group) {
    synchronized (rebuildSwitch) { // excludes removals and rebuilds
      listener.rebuilding(group);
      try {
        host.checkpoint(); // Otherwise older metadata could make a restart bootstrap the log.
        giveUp(group);
      } finally {
        listener.rebuilt(group);
      }
    }
    LOG.info("local replica removed: its Raft group has moved to other nodes raftGroup={}", group);
  }

  /** Sets aside and deletes the local replica of a group that has another history elsewhere. */
  public void setAsideAndLeave(long group) {
    listener.discarding(group);
    leave(group);
  }

  /** Sets the replicas aside before an observer takes the metadata of a forced recovery. */
  public void setAllAside() {
    listener.discarding(RaftGroupIds.METADATA);
  }

  void giveUp(long group) {

    host.removeGroup(group);
    host.checkpoint(); // Otherwise a restart would mistake a new log for a remnant of the old one.
  }

  /**
   * Reopens a replica that Ratis closed by itself. Ratis does that when the replica is replaced,
   * sometimes while its vote is still needed. Does nothing if the replica is open.
   */
  public void reopen(long group) {
    if (!isClosed(group)) {
      return; // Checked without the lock, which a rebuild may hold for a while.
    }
    synchronized (rebuildSwitch) { // excludes removals and rebuilds
      if (isClosed(group)) {
        LOG.info("reopening a replica that Ratis closed raftGroup={}", group);
        listener.rebuilding(group);
        try {
          lifecycle.close(group).reopen().run();
        } catch (RuntimeException e) { // Ratis has dropped the group; a restart opens it.
          listener.fatal("group " + group + " could not be opened again", e);
          throw e;
        } finally {
          listener.rebuilt(group);
        }
      }
    }
  }

  private boolean isClosed(long group) {
    Replica replica = host.replica(group);
    return replica != null && replica.status().role() == RaftGroupStatus.Role.CLOSED;
  }
}
