package io.flotilla.node.backup;

import io.flotilla.node.backup.restore.Restorer;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.RestoreJob;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.retry.ErrorClass;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats the steps of one restore on its own thread, until it is closed. Thread-safe. */
final class RunningRestore implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RunningRestore.class);
  private static final long RETRY_MS_MIN = 250;
  private static final long RETRY_MS_MAX = 30_000;
  private static final long STANDBY_RETRY_MS_MAX = 5_000;

  /** Faults that pass without a change of the restore. */
  private static final Set<ErrorReason> WAITS =
      Set.of(
          ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE,
          ErrorReason.ERROR_REASON_DISK_FULL,
          ErrorReason.ERROR_REASON_WRONG_TOPIC_INCARNATION);

  /** A step's fault, and the number of calls of {@link #retry} before that step began. */
  private record Failure(FlotillaException why, long retries) {}

  final Restorer restorer;

  private final RestoreJob job;
  private final Semaphore permits;
  private final TaskThread thread =
      new TaskThread("flotilla-restore", "a restore failed; retrying");
  private final AtomicLong retries = new AtomicLong();
  private volatile @Nullable Failure failure;

  /** The step in progress then fails, which is no obstacle. */
  private volatile boolean closed;

  // Confined to the thread.
  private Runnable cancelNext = () -> {};
  private long retryMs = RETRY_MS_MIN;

  /**
   * @param permits limits the restores that hold segments in memory
   */
  RunningRestore(RestoreJob job, Restorer restorer, Semaphore permits) {
    this.job = job;
    this.restorer = restorer;
    this.permits = permits;
  }

  /** Runs a step soon. */
  void wake() {
    thread.execute(this::step);
  }

  /** Why the last step has failed; null if it has not, or if it began before the last retry. */
  @Nullable FlotillaException obstacle() {
    Failure last = failure;
    return last != null && last.retries() == retries.get() ? last.why() : null;
  }

  static boolean needsOperator(FlotillaException why) {
    return !ErrorClass.isTransient(why.reason()) && !WAITS.contains(why.reason());
  }

  private void step() {
    cancelNext.run();
    Duration pause = Duration.ofMillis(retryMs);
    long retried = retries.get();
    if (!permits.tryAcquire()) {
      failure =
          new Failure(FlotillaException.throttled("it waits for earlier restores", pause), retried);
    } else {
      try {
        // Otherwise a long import would show a fault that has passed.
        Failure last = failure;
        failure = job.getFollow() || (last != null && needsOperator(last.why())) ? last : null;
        pause = restorer.step();
        failure = null;
        retryMs = RETRY_MS_MIN;
      } catch (RuntimeException e) {
        failed(BackupPeers.rejection(e), retried);
      } finally {
        permits.release();
      }
    }
    cancelNext = thread.after(pause, this::step);
  }

  private void failed(FlotillaException why, long retried) {
    if (!closed && retryMs == RETRY_MS_MIN) {
      LOG.warn("{} waits: {}", RestoreStatus.id(job.getNumber()), why.getMessage());
    }
    failure = new Failure(why, retried);
    boolean rare = needsOperator(why) && !job.getFollow();
    retryMs = Math.min(2 * retryMs, rare ? RETRY_MS_MAX : STANDBY_RETRY_MS_MAX);
  }

  /** Forgets the last failure, and that of a step in progress, because the restore has changed. */
  void retry() {
    retries.incrementAndGet();
    wake();
  }

  @Override
  public void close() {
    closed = true;
    thread.close();
  }
}
