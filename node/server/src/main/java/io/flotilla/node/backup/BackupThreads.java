package io.flotilla.node.backup;

import static io.flotilla.task.TaskThread.daemons;
import static io.flotilla.task.TaskThread.virtual;

import io.flotilla.node.backup.format.ManifestIndex;
import io.flotilla.node.backup.restore.RestoreContext;
import io.flotilla.node.backup.save.Uploads;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;

/** The thread pools of the backup. A thread exists only while there is work. Thread-safe. */
final class BackupThreads implements AutoCloseable {

  /** This many restores import at a time. */
  static final int RESTORES_MAX = 2;

  private static final int GROUPS_MAX = 4;
  private static final int REQUESTS_MAX = 4;
  private static final int REQUESTS_WAITING_MAX = 32;

  /** A round queues one task for each Raft group. Those of a hanging round pile up. */
  private static final int TASKS_WAITING_MAX = 10_000;

  private final List<ExecutorService> all = new ArrayList<>();

  /** The steps of a round. Each thread builds one segment in memory. */
  final Executor groups = pool(daemons("flotilla-backup-group"), GROUPS_MAX, TASKS_WAITING_MAX);

  /** Rewrites of segments. */
  final Executor rewrites = pool(daemons("flotilla-backup-rewrite"), 1, 1);

  /** Evictions. They wait for the bucket. */
  final Executor evictions = pool(daemons("flotilla-backup-evict"), 1, 1);

  /** Searches for lost objects. They wait for the bucket. */
  final Executor checks = pool(daemons("flotilla-backup-check"), 1, 1);

  /** Evictions that an operator forces, because the bucket hangs. */
  final Executor forcedEvictions = pool(daemons("flotilla-backup-force"), 1, REQUESTS_WAITING_MAX);

  /** Deletions of a Raft group's old objects. */
  final Executor collections = pool(daemons("flotilla-backup-delete"), 1, REQUESTS_WAITING_MAX);

  /** Operators' requests that use the bucket. */
  final Executor requests =
      pool(daemons("flotilla-backup-request"), REQUESTS_MAX, REQUESTS_WAITING_MAX);

  /** A promotion must not wait behind requests that a hanging bucket holds up. */
  final Executor promotions = pool(daemons("flotilla-promote"), 1, REQUESTS_WAITING_MAX);

  final Executor uploads =
      pool(virtual("flotilla-bucket-put"), Uploads.COUNT_MAX, TASKS_WAITING_MAX);
  final Executor readers =
      pool(virtual("flotilla-bucket-get"), ManifestIndex.AHEAD_MAX, TASKS_WAITING_MAX);

  /** The imports of the restores, and of one verification. */
  final Executor workers =
      pool(
          daemons("flotilla-import"),
          (RESTORES_MAX + 1) * RestoreContext.WORKERS,
          TASKS_WAITING_MAX);

  private Executor pool(ThreadFactory threads, int runningMax, int waitingMax) {
    ThreadPoolExecutor pool = TaskThread.pool(threads, runningMax, waitingMax);
    pool.setRejectedExecutionHandler((task, full) -> {
      throw full.isShutdown()
          ? new FlotillaException(ErrorReason.ERROR_REASON_SHUTTING_DOWN, "the node is stopping")
          : FlotillaException.throttled(
              "too many tasks wait for the bucket", Duration.ofSeconds(1));
    });
    all.add(pool);
    return pool;
  }

  /** Waits only for the threads that read the store. A request to the bucket may hang. */
  @Override
  public void close() {
    all.forEach(ExecutorService::shutdownNow);
    for (Executor pool : List.of(groups, rewrites, evictions, checks, forcedEvictions)) {
      TaskThread.end((ExecutorService) pool, "flotilla-backup");
    }
  }
}
