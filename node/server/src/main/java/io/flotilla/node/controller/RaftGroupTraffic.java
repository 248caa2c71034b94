package io.flotilla.node.controller;

import io.flotilla.node.model.Time;
import io.flotilla.node.raft.group.RebuildStatus;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Tracks the stored bytes and the write rate of each Raft group. The rate is averaged over about
 * ten minutes, so short peaks move no replicas. Also tracks how much each replica lacks. One thread
 * polls all nodes once a minute; more often at first, and while replicas catch up. Any thread may
 * read the results.
 */
final class RaftGroupTraffic {

  private static final double ASK_EVERY = 60; // seconds

  /** Polls are more frequent at first, since the write rate is unknown until the second one. */
  private static final double ASK_AGAIN = 2;

  private static final double AVERAGED = 600;

  /** A replica that lacks less does not count as behind. */
  private static final long BEHIND_BYTES_MIN = 1 << 20;

  /**
   * What a replica lacks.
   *
   * @param behind it is being rebuilt, or lacks what the others had at the poll before
   * @param obstacle why its rebuild cannot go on; empty if it can
   */
  record Backlog(long bytes, boolean behind, String obstacle) {}

  /**
   * The size and write rate of a Raft group.
   *
   * @param stored bytes of a replica
   * @param written bytes per second
   * @param backlogs by node id
   */
  record Use(long stored, double written, Map<Integer, Backlog> backlogs) {
    static final Use NONE = new Use(0, 0);

    Use(long stored, double written) {
      this(stored, written, Map.of());
    }

    /** A replica that has never answered lacks everything. */
    Backlog backlog(int node) {
      return backlogs.getOrDefault(node, new Backlog(stored, false, ""));
    }
  }

  private final Supplier<Map<Long, RaftGroupBytes>> source;
  private final Time time;
  private Map<Long, RaftGroupBytes> last = Map.of();
  private long lastNanos;
  private boolean asked;
  private double watched; // seconds
  private volatile Map<Long, Use> uses = Map.of();

  /**
   * @param source queries the nodes, and blocks for a few seconds at most; omits nodes that do not
   *     respond
   */
  RaftGroupTraffic(Supplier<Map<Long, RaftGroupBytes>> source, Time time) {
    this.source = source;
    this.time = time;
  }

  Map<Long, Use> uses() {
    return uses;
  }

  /** Whether the nodes have been polled at least twice. */
  boolean isKnown() {
    return watched > 0;
  }

  /**
   * Polls the nodes, if a poll is due. Returns whether it was.
   *
   * @param groups the existing Raft groups
   * @param often whether replicas may be catching up
   */
  boolean sample(Set<Long> groups, boolean often) {
    double seconds = (time.nanos() - lastNanos) / 1e9;
    if (asked && seconds < Math.min(often ? ASK_AGAIN : ASK_EVERY, Math.max(ASK_AGAIN, watched))) {
      return false;
    }
    Map<Long, RaftGroupBytes> now = new HashMap<>(last); // Without a response, keep the last value.
    source.get().forEach((group, bytes) -> now.merge(group, bytes, RaftGroupTraffic::updated));
    now.keySet().retainAll(groups);
    watched = asked ? Math.min(AVERAGED, watched + seconds) : 0;
    asked = true;
    double newest = watched == 0 ? 0 : Math.min(1, seconds / watched);
    Map<Long, Use> next = new HashMap<>();
    now.forEach(
        (group, bytes) -> {
          long before = last.getOrDefault(group, bytes).appended();
          double rate = Math.max(0, bytes.appended() - before) / seconds;
          double known = uses.getOrDefault(group, Use.NONE).written();
          Map<Integer, Backlog> backlogs = new HashMap<>();
          bytes.replicas().forEach((node, one) -> backlogs.put(node, backlog(one, bytes, before)));
          next.put(group, new Use(bytes.stored(), known + newest * (rate - known), backlogs));
        });
    last = now;
    lastNanos = time.nanos();
    uses = Map.copyOf(next);
    return true;
  }

  private static RaftGroupBytes updated(RaftGroupBytes last, RaftGroupBytes now) {
    return new RaftGroupBytes(now.stored(), now.appended(), last.larger(now).replicas());
  }

  private static Backlog backlog(
      RaftGroupBytes.Progress replica, RaftGroupBytes group, long appendedBefore) {
    long bytes = Math.max(0, group.appended() - replica.appended());
    RebuildStatus rebuild = replica.rebuild();
    if (rebuild == null) {
      return new Backlog(
          bytes, bytes >= BEHIND_BYTES_MIN && replica.appended() < appendedBefore, "");
    }
    return new Backlog(
        rebuild.bytesLeft() < 0 ? Math.min(bytes, group.stored()) : rebuild.bytesLeft(),
        true,
        rebuild.obstacle());
  }

  /** Clears the history. Called when this node is not the metadata leader. */
  void forget() {
    last = Map.of();
    asked = false;
    watched = 0;
    uses = Map.of();
  }
}
