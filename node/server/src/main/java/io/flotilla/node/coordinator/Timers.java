package io.flotilla.node.coordinator;

import io.flotilla.task.TimedExecutor;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A shard's timers, at most one for each key. They exist only while this node leads the
 * coordinator. Confined to flotilla-coordinator.
 */
public final class Timers {

  private record Pending(long dueNanos, Runnable cancel) {}

  private final ShardContext context;
  private final TimedExecutor thread;
  private final Map<String, Pending> pending = new ConcurrentHashMap<>();

  Timers(ShardContext context, TimedExecutor thread) {
    this.context = context;
    this.thread = thread;
  }

  /** Runs the action after a delay, instead of the key's pending one. A follower ignores this. */
  public void after(long ms, String key, Runnable action) {
    if (!context.leads()) {
      return;
    }
    cancel(key);
    Runnable cancel =
        thread.after(
            Duration.ofMillis(ms),
            () -> {
              pending.remove(key);
              action.run();
            });
    pending.put(key, new Pending(context.time().nanos() + ms * 1_000_000, cancel));
  }

  /** The time until the key's action runs; 0 if it has none. */
  public long leftMs(String key) {
    Pending one = pending.get(key);
    return one == null ? 0 : Math.max(0, (one.dueNanos - context.time().nanos()) / 1_000_000);
  }

  /** Any thread may ask this. */
  public boolean isEmpty() {
    return pending.isEmpty();
  }

  public boolean has(String key) {
    return pending.containsKey(key);
  }

  public void cancel(String key) {
    Pending before = pending.remove(key);
    if (before != null) {
      before.cancel.run();
    }
  }

  void cancelAll() {
    pending.values().forEach(one -> one.cancel.run());
    pending.clear();
  }
}
