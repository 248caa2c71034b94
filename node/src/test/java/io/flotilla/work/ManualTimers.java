package io.flotilla.work;

import java.util.ArrayList;
import java.util.List;

/** Timers by a clock that goes on when a test says so. For one thread. */
public final class ManualTimers {

  private record Timer(long dueMs, Runnable task) {}

  private final List<Timer> timers = new ArrayList<>();
  private long nowMs;

  /** Runs the task after a while; what is returned cancels it. */
  public Runnable after(long ms, Runnable task) {
    Timer timer = new Timer(nowMs + ms, task);
    timers.add(timer);
    return () -> timers.remove(timer);
  }

  /** Runs what is due by then. */
  public void pass(long ms) {
    nowMs += ms;
    for (Timer timer : List.copyOf(timers)) {
      if (timer.dueMs() <= nowMs && timers.remove(timer)) {
        timer.task().run();
      }
    }
  }
}
