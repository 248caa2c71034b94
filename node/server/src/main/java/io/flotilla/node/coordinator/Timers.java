package io.flotilla.node.coordinator;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Session timeouts of members whose stream has ended, with at most one timer per member. {@link
 * KafkaCoordinator} has one per group instead. Confined to flotilla-coordinator.
 */
public final class Timers {

  /** Runs a task on flotilla-coordinator after a delay, and returns a handle that cancels it. */
  public interface Timer {
    Runnable after(long ms, Runnable task);
  }

  private record Pending(long dueNanos, Runnable cancel) {}

  private final Timer timer;
  private final Map<String, Pending> pending = new ConcurrentHashMap<>(); // by member id

  public Timers(Timer timer) {
    this.timer = timer;
  }

  /** Schedules the action for the member after a delay. Replaces the member's pending action. */
  public void after(long ms, String memberId, Runnable action) {
    cancel(memberId);
    Runnable cancel =
        timer.after(
            ms,
            () -> {
              pending.remove(memberId);
              action.run();
            });
    pending.put(memberId, new Pending(System.nanoTime() + ms * 1_000_000, cancel));
  }

  /** The time until the member's action runs; 0 if it has none. */
  public long leftMs(String memberId) {
    Pending one = pending.get(memberId);
    return one == null ? 0 : Math.max(0, (one.dueNanos - System.nanoTime()) / 1_000_000);
  }

  /** Any thread may ask this. */
  public boolean isEmpty() {
    return pending.isEmpty();
  }

  public boolean has(String memberId) {
    return pending.containsKey(memberId);
  }

  public void cancel(String memberId) {
    Pending before = pending.remove(memberId);
    if (before != null) {
      before.cancel.run();
    }
  }

  public void cancelAll() {
    pending.values().forEach(one -> one.cancel.run());
    pending.clear();
  }
}
