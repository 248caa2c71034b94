package io.flotilla.node.raft;

import io.flotilla.node.raft.group.RaftGroupStatus;
import io.flotilla.node.raft.group.RaftListener;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Discards replicas on this node whose groups continue elsewhere, and reopens those that Ratis
 * closed by itself. Each under the lock of the rebuilds, which switch replicas, too. Thread-safe;
 * blocks.
 */
public final class ReplicaCopies {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCopies.class);

  private final RaftHost host;
  private final RebuildSwitch rebuildSwitch;
  private final Rebuilds rebuilds;
  private final RaftGroupLifecycle lifecycle;
  private final RaftListener listener;

  ReplicaCopies(
      RaftHost host,
      RebuildSwitch rebuildSwitch,
      Rebuilds rebuilds,
      RaftGroupLifecycle lifecycle,
      RaftListener listener) {
    this.host = host;
    this.rebuildSwitch = rebuildSwitch;
    this.rebuilds = rebuilds;
    this.lifecycle = lifecycle;
    this.listener = listener;
  }

  /**
   * Gives up the replica here of a group that was recovered from another node's, and waits for that
   * node to let this one in and to give it everything.
   */
  public void joinRecovered(long group, int recoveries) {
    synchronized (rebuildSwitch) { // against a removal, and against a rebuild
      if (host.replica(group) != null && recoveries <= host.recoveries(group)) {
        return; // Done before.
      }
      LOG.warn("discarding the local replica in favour of the recovered one group={}", group);
      listener.rebuilding(group);
      try {
        giveUp(group);
        host.addGroup(group, recoveries, List.of());
      } finally {
        listener.rebuilt(group);
      }
    }
  }

  /** Deletes the replica here, log and rows, of a group that has moved to other nodes. */
  public void leave(long group) {
    synchronized (rebuildSwitch) { // likewise
      listener.rebuilding(group);
      try {
        host.checkpoint(); // Or a start could find older metadata, by which it may begin the log.
        giveUp(group);
      } finally {
        listener.rebuilt(group);
      }
    }
    LOG.info("replica removed: its Raft group has moved group={}", group);
  }

  void giveUp(long group) {
    rebuilds.outdate(group);
    host.removeGroup(group);
    host.checkpoint(); // Or the next start would take a new log for what is left of the old one.
  }

  /**
   * Opens a replica again that Ratis closed by itself, as it does when the replica was replaced,
   * sometimes before its vote is no longer needed. Open: nothing happens.
   */
  public void reopen(long group) {
    if (!isClosed(group)) {
      return; // Without the lock, which a rebuild may hold for a while.
    }
    synchronized (rebuildSwitch) { // likewise
      if (isClosed(group)) {
        LOG.info("replica is opened again group={}", group);
        listener.rebuilding(group);
        try {
          lifecycle.close(group).reopen().run();
        } catch (RuntimeException e) { // Ratis has forgotten it then; the next start opens it.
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
