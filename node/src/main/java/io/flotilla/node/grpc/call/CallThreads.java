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
 * The threads {@code flotilla-call-*}, on which all calls run. Once {@link #QUEUE_MAX} tasks wait,
 * a new call is refused on the event loop. Tasks of calls already taken are never refused. Each
 * call and each stream has at most one task waiting, so the queue is bounded. Thread-safe.
 */
public final class CallThreads implements ServerCallExecutorSupplier, Executor {

  /** Put on a call that was turned away; the gate refuses it. */
  static final Metadata.Key<String> TURNED_AWAY =
      Metadata.Key.of("flotilla-turned-away", Metadata.ASCII_STRING_MARSHALLER);

  /** Calls that wait for a thread; further ones are refused with THROTTLED. */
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
            // Only after close, when every call has ended: there is nobody left to tell.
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
   * Runs what it is given one after the other, in order, on these threads; what a task throws goes
   * to the handler, in turn.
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

  /** Runs the task on these threads (or through the given serial executor) after a while. */
  public static Alarm after(long delayMs, Executor executor, Runnable task) {
    CompletableFuture<Void> due =
        new CompletableFuture<Void>().completeOnTimeout(null, delayMs, TimeUnit.MILLISECONDS);
    var unused = due.thenRunAsync(task, executor);
    return () -> due.cancel(false);
  }

  /** Something that will happen unless it is cancelled. */
  @FunctionalInterface
  public interface Alarm {
    void cancel();
  }

  /** Waits until the threads have done their work; new work is dropped. */
  public void close() {
    pool.shutdown();
    TaskThread.end(pool, "flotilla-call");
  }
}
