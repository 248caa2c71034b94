package io.flotilla.node.coordinator;

import java.util.HashMap;
import java.util.Map;

/**
 * Session timeouts of members whose stream has ended, with at most one timer per member. Confined
 * to flotilla-coordinator.
 */
final class Expiries {

  /** Runs a task on flotilla-coordinator after a delay, and returns a handle that cancels it. */
  interface Timer {
    Runnable after(long ms, Runnable task);
  }

  private final Timer timer;
  private final Map<String, Runnable> pending = new HashMap<>(); // cancel handles, by member id

  Expiries(Timer timer) {
    this.timer = timer;
  }

  /** Schedules the action for the member after a delay. Replaces the member's pending action. */
  void after(long ms, String memberId, Runnable action) {
    cancel(memberId);
    pending.put(
        memberId,
        timer.after(
            ms,
            () -> {
              pending.remove(memberId);
              action.run();
            }));
  }

  void cancel(String memberId) {
    Runnable before = pending.remove(memberId);
    if (before != null) {
      before.run();
    }
  }

  void cancelAll() {
    pending.values().forEach(Runnable::run);
    pending.clear();
  }
}
