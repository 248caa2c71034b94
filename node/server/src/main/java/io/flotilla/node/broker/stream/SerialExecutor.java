package io.flotilla.node.broker.stream;

import io.flotilla.node.broker.request.CallAccount;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Runs tasks one after the other on a shared pool. Unlike Guava's sequential executor, it yields
 * its thread after a short time slice, so a busy stream cannot starve others. Thread-safe.
 */
public final class SerialExecutor implements Executor {

  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final Executor threads;
  private final Consumer<Throwable> onFault;
  private final Runnable afterTurn;

  /**
   * @param onFault gets the exception of a task, in the order of the tasks
   * @param afterTurn runs as the last task of each turn
   */
  public SerialExecutor(Executor threads, Consumer<Throwable> onFault, Runnable afterTurn) {
    this.threads = threads;
    this.onFault = onFault;
    this.afterTurn = afterTurn;
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    schedule();
  }

  private void schedule() {
    if (!tasks.isEmpty() && scheduled.compareAndSet(false, true)) {
      threads.execute(this::takeTurn);
    }
  }

  private void takeTurn() {
    long began = System.nanoTime();
    try {
      while (!tasks.isEmpty() && System.nanoTime() - began < CallAccount.TURN_NANOS) {
        run(tasks.remove());
      }
      run(afterTurn);
    } finally {
      scheduled.set(false);
      schedule();
    }
  }

  private void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      onFault.accept(e);
    }
  }
}
