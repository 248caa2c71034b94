package io.flotilla.node.coordinator;

import io.flotilla.node.model.Time;
import io.flotilla.task.ManualTimers;
import io.flotilla.task.TimedExecutor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * A thread and its clocks, driven by the test. A task runs at once, unless another one is running
 * or the thread is paused. Timers fire only in {@link #pass}. Not thread-safe.
 */
public final class ManualThread implements TimedExecutor, Time {
  private final ManualTimers timers = new ManualTimers();
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private long nowMs = 1;
  private boolean running;
  private boolean paused;

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    if (!running && !paused) {
      resume();
    }
  }

  @Override
  public Runnable after(Duration delay, Runnable task) {
    Runnable once = () -> task.run(); // A task may be queued twice, and cancelled once.
    Runnable cancel = timers.after(delay.toMillis(), () -> execute(once));
    return () -> {
      cancel.run();
      tasks.remove(once);
    };
  }

  @Override
  public void repeat(Duration first, Duration pause, Runnable task) {
    var unused =
        after(
            first,
            () -> {
              task.run();
              repeat(pause, pause, task);
            });
  }

  public void pass(long ms) {
    nowMs += ms;
    timers.pass(ms);
  }

  public void pause() {
    paused = true;
  }

  public void resume() {
    paused = false;
    running = true;
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
    running = false;
  }

  @Override
  public long unixMs() {
    return nowMs;
  }

  @Override
  public long nanos() {
    return nowMs * 1_000_000;
  }
}
