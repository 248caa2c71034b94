package io.flotilla.node.router;

import io.flotilla.node.model.Time;
import io.flotilla.proto.internal.v1.HelloRequest;
import io.flotilla.proto.internal.v1.NodeAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks, for each of the other nodes, which process owns its node id. Two processes can get the
 * same id by mistake, or from a copied disk. The second process must not act as that node, since it
 * could vote a second time. The process that is seen first keeps the id until it has been silent
 * for some seconds. Thread-safe.
 */
final class NodeProcesses {

  /** Nodes send a Hello every second. */
  static final Duration SILENT_MAX = Duration.ofSeconds(5);

  private final Map<Integer, Heard> byId = new ConcurrentHashMap<>();
  private final Time time;

  private record Heard(String incarnation, NodeAddress address, long at) {

    boolean sameProcess(Heard other) {
      return incarnation.equals(other.incarnation) && address.equals(other.address);
    }

    /** Returns the process that owns the id after the next report: this one or the next one. */
    Heard or(Heard next) {
      return sameProcess(next) || next.at - at > SILENT_MAX.toNanos() ? next : this;
    }
  }

  NodeProcesses(Time time) {
    this.time = time;
  }

  /**
   * The address of another process with the caller's node id; null if there is none. A caller that
   * is still starting does not take ownership of the id.
   */
  @Nullable NodeAddress other(HelloRequest caller) {
    Heard now = new Heard(caller.getIncarnation(), caller.getAddress(), time.nanos());
    Heard kept =
        caller.getStarting()
            ? byId.getOrDefault(caller.getNodeId(), now).or(now)
            : byId.merge(caller.getNodeId(), now, Heard::or);
    return kept.sameProcess(now) ? null : kept.address;
  }
}
