package io.flotilla.node.partition;

import io.flotilla.node.config.RaftConfig;
import io.flotilla.node.metrics.TrafficMeters;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import io.flotilla.node.raft.Replica;
import io.flotilla.task.TaskThread;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Holds one {@link GroupCommitter} for each Raft group. Confined to the reconcile thread. */
final class GroupCommitters {

  private record Known(Replica replica, GroupCommitter committer) {}

  private final RaftConfig config;
  private final Time time;
  private final Executor pumps;
  private final LongFunction<@Nullable FlotillaException> rejection;
  private final Supplier<TrafficMeters> traffic;
  private final Map<Long, Known> known = new HashMap<>();

  /**
   * @param rejection returns why appends to a group are rejected now; null if they are allowed
   */
  GroupCommitters(
      RaftConfig config,
      Time time,
      Executor pumps,
      LongFunction<@Nullable FlotillaException> rejection,
      Supplier<TrafficMeters> traffic) {
    this.config = config;
    this.time = time;
    this.pumps = pumps;
    this.rejection = rejection;
    this.traffic = traffic;
  }

  /** The threads that propose the next entries of all groups. */
  static ExecutorService newThreads() {
    int threads = Math.max(2, Runtime.getRuntime().availableProcessors() / 2);
    return Executors.newFixedThreadPool(threads, TaskThread.daemons("flotilla-propose"));
  }

  /** The group's committer. Creates a new one if the local replica changed, as after a recovery. */
  GroupCommitter of(Replica replica) {
    long group = replica.group();
    Known there = known.get(group);
    if (there == null || there.replica != replica) {
      there = new Known(replica, open(replica, () -> rejection.apply(group)));
      known.put(group, there);
    }
    return there.committer;
  }

  private GroupCommitter open(Replica replica, Supplier<@Nullable FlotillaException> refused) {
    return new GroupCommitter(
        replica::propose,
        time,
        CommitDelay.OF_MACHINE,
        pumps,
        config.entryBytesMax(),
        GroupCommitter.ENTRIES_IN_FLIGHT_MAX,
        refused,
        traffic.get());
  }

  /** Removes the committer of a group that is no longer on this node. */
  void remove(long group) {
    known.remove(group);
  }
}
