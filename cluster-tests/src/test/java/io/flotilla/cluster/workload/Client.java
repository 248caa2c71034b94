package io.flotilla.cluster.workload;

import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Wire;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client that repeats one action on its own thread until it is stopped. It has generated stubs
 * for each node. {@link #stop} reports any exception other than an expected rejection.
 */
abstract class Client implements AutoCloseable {
  private static final long STOP_SECONDS_MAX = 90;

  /** Retryable errors: the call had no effect, or its outcome is unknown. */
  private static final Set<Status.Code> PASSING =
      EnumSet.of(
          Status.Code.UNAVAILABLE,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.RESOURCE_EXHAUSTED,
          Status.Code.CANCELLED,
          Status.Code.ABORTED,
          Status.Code.UNKNOWN);

  final Random random;
  private final List<Wire> wires;
  private final long pauseMillis;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Thread thread;
  private volatile @Nullable Throwable failure;

  /**
   * @param pauseMillis between two steps
   */
  Client(TestCluster cluster, String name, long seed, long pauseMillis) {
    this.random = new Random(seed);
    this.pauseMillis = pauseMillis;
    this.wires = cluster.ids().map(cluster.login()::wire).toList();
    this.thread = new Thread(this::run, name);
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  private void run() {
    try {
      while (!pause(pauseMillis)) {
        step();
      }
    } catch (RuntimeException | Error e) {
      fail(e);
    } finally {
      end();
    }
  }

  /** Runs on its thread after the last step. */
  void end() {}

  /** Records the first failure. Thread-safe. */
  final synchronized void fail(Throwable thrown) {
    if (failure == null) {
      failure = thrown;
    }
  }

  final boolean hasFailed() {
    return failure != null;
  }

  /** Returns at once. */
  final void askToStop() {
    stopped.countDown();
  }

  /** Performs one step. */
  abstract void step();

  /** Waits; returns whether the client has been stopped. */
  final boolean pause(long millis) {
    try {
      return stopped.await(millis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  final boolean isStopped() {
    return stopped.getCount() == 0;
  }

  final int nodes() {
    return wires.size();
  }

  /** Node 1 is the first. */
  final Wire wire(int node) {
    return wires.get(node - 1).refreshed();
  }

  final Wire anyWire() {
    return wire(1 + random.nextInt(wires.size()));
  }

  /** True for errors that faults can cause; any other error is a bug. */
  static boolean isPassing(StatusRuntimeException refused) {
    return PASSING.contains(refused.getStatus().getCode());
  }

  /** Returns when the current step has ended; rethrows the client's failure. */
  final void stop() {
    stopped.countDown();
    try {
      thread.join(TimeUnit.SECONDS.toMillis(STOP_SECONDS_MAX));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
    if (thread.isAlive()) {
      throw new AssertionError(thread.getName() + " is stuck");
    }
    requireWell();
  }

  final void requireWell() {
    Throwable thrown = failure;
    if (thrown != null) {
      throw new AssertionError(thread.getName() + " failed: " + thrown, thrown);
    }
  }

  @Override
  public void close() {
    stopped.countDown();
    wires.forEach(Wire::close);
  }
}
