package io.flotilla.node.grpc.call;

import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.work.TaskThread;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The threads {@code flotilla-call-*}, on which all calls run. Once {@link #QUEUE_MAX} tasks are
 * queued, a new call is rejected on the event loop. Tasks of accepted calls are never rejected.
 * Each call and each stream has at most one queued task, so the queue is bounded. Thread-safe.
 */
public final class CallThreads implements ServerCallExecutorSupplier, Executor {

  /** Marks a call that arrived while the queue was full. {@link CallGate} rejects it. */
  static final Metadata.Key<String> TURNED_AWAY =
      Metadata.Key.of("flotilla-turned-away", Metadata.ASCII_STRING_MARSHALLER);

  /** The limit on calls that wait for a thread. Further calls are rejected with THROTTLED. */
  private static final int QUEUE_MAX = 4096;

  /** gRPC splits binary headers at commas, so a few bytes can become megabytes in the queue. */
  static final int HEADERS_MAX = 1000;

  private final ThreadPoolExecutor pool;

  public CallThreads(GrpcConfig config) {
    AtomicInteger number = new AtomicInteger();
    this.pool =
        new ThreadPoolExecutor(
            config.callThreads(),
            config.callThreads(),
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> {
              Thread thread = new Thread(task, "flotilla-call-" + number.incrementAndGet());
              thread.setDaemon(true);
              return thread;
            },
            // Tasks are rejected only after close, when all calls have ended.
            new ThreadPoolExecutor.DiscardPolicy());
  }

  @Override
  public <ReqT, RespT> @Nullable Executor getExecutor(
      ServerCall<ReqT, RespT> call, Metadata headers) {
    if (pool.getQueue().size() < QUEUE_MAX && !hasTooMany(headers)) {
      return pool;
    }
    headers.put(TURNED_AWAY, "1");
    return null;
  }

  static boolean hasTooMany(Metadata headers) {
    return InternalMetadata.headerCount(headers) > HEADERS_MAX;
  }

  @Override
  public void execute(Runnable task) {
    pool.execute(task);
  }

  /**
   * Creates a serial executor, which runs its tasks in order on these threads. A task's exception
   * is passed to the handler, in the same order.
   */
  public Executor serial(Consumer<Throwable> onFault) {
    Executor sequential = MoreExecutors.newSequentialExecutor(pool);
    return task ->
        sequential.execute(
            () -> {
              try {
                task.run();
              } catch (RuntimeException | Error e) {
                onFault.accept(e);
              }
            });
  }

  /** Runs the task on the given executor after a delay. */
  public static Alarm after(long delayMs, Executor executor, Runnable task) {
    CompletableFuture<Void> due =
        new CompletableFuture<Void>().completeOnTimeout(null, delayMs, TimeUnit.MILLISECONDS);
    var unused = due.thenRunAsync(task, executor);
    return () -> due.cancel(false);
  }

  /** A scheduled task that can be cancelled. */
  @FunctionalInterface
  public interface Alarm {
    void cancel();
  }

  /** Waits until the threads have finished their tasks. New tasks are dropped. */
  public void close() {
    pool.shutdown();
    TaskThread.end(pool, "flotilla-call");
  }
}
