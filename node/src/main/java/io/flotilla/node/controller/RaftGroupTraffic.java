package io.flotilla.node.controller;

import io.flotilla.node.model.Time;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * How many bytes each Raft group has stored, and how many are written to it, averaged over about
 * ten minutes: short peaks move no replicas. Asks all nodes, once a minute in the end, from one
 * thread; what it knows can be read from any.
 */
final class RaftGroupTraffic {

  private static final double ASK_EVERY = 60; // seconds

  /** At first more often: until the second time nobody knows what is written. */
  private static final double ASK_AGAIN = 2;

  private static final double AVERAGED = 600;

  /**
   * What is known of a group.
   *
   * @param stored bytes of a replica
   * @param written bytes a second
   */
  record Use(long stored, double written) {

    static final Use NONE = new Use(0, 0);
  }

  private final Supplier<Map<Long, RaftGroupBytes>> source;
  private final Time time;
  private Map<Long, RaftGroupBytes> last = Map.of();
  private long lastNanos;
  private boolean asked;
  private double watched; // seconds
  private volatile Map<Long, Use> uses = Map.of();

  /**
   * @param source asks the nodes, and blocks for seconds at most; those that do not answer are left
   *     out
   */
  RaftGroupTraffic(Supplier<Map<Long, RaftGroupBytes>> source, Time time) {
    this.source = source;
    this.time = time;
  }

  Map<Long, Use> uses() {
    return uses;
  }

  /** It was asked twice at least. */
  boolean isKnown() {
    return watched > 0;
  }

  /**
   * Asks, if it is time to.
   *
   * @param groups those that there are
   */
  void look(Set<Long> groups) {
    double seconds = (time.nanos() - lastNanos) / 1e9;
    if (asked && seconds < Math.min(ASK_EVERY, Math.max(ASK_AGAIN, watched))) {
      return;
    }
    Map<Long, RaftGroupBytes> now = new HashMap<>(last); // Who does not answer has what it had.
    now.putAll(source.get());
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
          next.put(group, new Use(bytes.stored(), known + newest * (rate - known)));
        });
    last = now;
    lastNanos = time.nanos();
    uses = Map.copyOf(next);
  }

  /** This node does not lead the metadata, and will have to begin anew. */
  void forget() {
    last = Map.of();
    asked = false;
    watched = 0;
    uses = Map.of();
  }
}
