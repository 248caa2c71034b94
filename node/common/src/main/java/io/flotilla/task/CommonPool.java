package io.flotilla.task;

import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;

/** The JDK's common pool, for short tasks that must leave the thread that causes them. */
public final class CommonPool {

  /**
   * With fewer than three processors, a CompletableFuture of JDK 17 starts a thread for each task,
   * even if it is given the pool itself.
   */
  public static final Executor EXECUTOR = task -> ForkJoinPool.commonPool().execute(task);

  private CommonPool() {}
}
