package io.flotilla.node.raft;

import io.flotilla.node.config.RaftConfig;
import io.flotilla.node.core.Applied;
import io.flotilla.node.raft.disk.RaftGroupRemovals;
import io.flotilla.node.store.Store;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Flushes the store once for all Raft groups, triggered by bytes written, by time, and by the heap
 * that the logs take. Each group may then purge its Raft log up to the index that was applied
 * before the flush started. Runs on one thread; entries are still applied during a flush.
 */
final class Checkpoints implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  private final RaftConfig config;
  private final Store store;
  private final Collection<StateMachineAdapter> adapters;
  private final LogPurge purge;
  private final RaftGroupRemovals removals;
  private final TaskThread thread =
      new TaskThread(
          "flotilla-checkpoint",
          "checkpoint failed; the Raft log is kept and the next one tries again");
  private boolean heapIsShort;
  private volatile long lastNanos = System.nanoTime();

  Checkpoints(
      RaftConfig config,
      Store store,
      Collection<StateMachineAdapter> adapters,
      LogPurge purge,
      RaftGroupRemovals removals) {
    this.removals = removals;
    this.config = config;
    this.store = store;
    this.adapters = adapters;
    this.purge = purge;
  }

  void start() {
    thread.repeat(CHECK_INTERVAL, CHECK_INTERVAL, this::runIfDue);
  }

  private void runIfDue() {
    long bytes = store.bytesSinceFlush();
    long waited = System.nanoTime() - lastNanos;
    boolean due = waited >= config.checkpointInterval().toNanos();
    if (bytes >= config.checkpointBytes() || (bytes > 0 && (due || heapIsShort))) {
      run(); // On failure, the Raft log keeps everything until a later checkpoint succeeds.
    } else if (due) {
      lastNanos = System.nanoTime();
    }
    heapIsShort = purge.run();
  }

  synchronized void run() { // one at a time: read indexes, flush, notify
    long started = System.nanoTime();
    Map<StateMachineAdapter, Applied> stored = new HashMap<>();
    adapters.forEach(adapter -> stored.put(adapter, adapter.stored()));
    Set<Long> removed = removals.pending();
    store.flush();
    lastNanos = System.nanoTime();
    removals.durable(removed);
    stored.forEach(StateMachineAdapter::durable);
    LOG.debug("checkpoint raftGroups={} ms={}", stored.size(), (lastNanos - started) / 1_000_000);
  }

  @Override
  public void close() {
    thread.finish();
  }
}
