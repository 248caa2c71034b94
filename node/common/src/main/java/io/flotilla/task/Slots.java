package io.flotilla.task;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * A semaphore that no single user can exhaust. A slot may stand for a task, a place in a queue, or
 * a byte. A user may hold about half of what the other users leave. The empty user name is exempt
 * from that rule, and may take all slots. Thread-safe.
 */
public final class Slots {

  /** The signals of one user, and the most slots that one of them needs. */
  private static final class Waiting {
    final List<Runnable> signals = new ArrayList<>();
    long count;
  }

  private final long max;

  @GuardedBy("this")
  private final Map<String, Long> held = new HashMap<>(); // no empty name, no 0

  @GuardedBy("this")
  private final Map<String, Waiting> waiting = new HashMap<>();

  @GuardedBy("this")
  private long used;

  public Slots(long max) {
    this.max = max;
  }

  public boolean tryAcquire(String user) {
    return tryAcquire(user, 1);
  }

  /** Takes the slots if the user may. Any number fits while none is taken. */
  public synchronized boolean tryAcquire(String user, long count) {
    if (!fits(user, count)) {
      return false;
    }
    add(user, count);
    return true;
  }

  /** Whether the user would get a slot now. */
  public synchronized boolean mayAcquire(String user) {
    return fits(user, 1);
  }

  @GuardedBy("this")
  private boolean fits(String user, long count) {
    return used == 0 || held.getOrDefault(user, 0L) + count <= max - used;
  }

  @GuardedBy("this")
  private void add(String user, long count) {
    used += count;
    if (!user.isEmpty() && held.merge(user, count, Long::sum) == 0) {
      held.remove(user);
    }
  }

  public void release(String user) {
    release(user, 1);
  }

  /** Gives slots back, and runs the signals of the users that now have room. */
  public void release(String user, long count) {
    List<Runnable> due;
    synchronized (this) {
      add(user, -count);
      due = waiting.isEmpty() ? List.of() : takeDue();
    }
    due.forEach(Runnable::run);
  }

  @GuardedBy("this")
  private List<Runnable> takeDue() {
    List<Runnable> due = new ArrayList<>();
    for (Iterator<Map.Entry<String, Waiting>> all = waiting.entrySet().iterator();
        all.hasNext(); ) {
      Map.Entry<String, Waiting> one = all.next();
      if (hasCapacity(one.getKey(), one.getValue().count)) {
        due.addAll(one.getValue().signals);
        all.remove();
      }
    }
    return due;
  }

  /** Runs the signal once, when the slots fit and the user holds at most half of what it may. */
  public void awaitCapacity(String user, long count, Runnable signal) {
    synchronized (this) {
      if (!hasCapacity(user, count)) {
        Waiting own = waiting.computeIfAbsent(user, any -> new Waiting());
        own.signals.add(signal);
        own.count = Math.max(own.count, count);
        return;
      }
    }
    signal.run();
  }

  @GuardedBy("this")
  private boolean hasCapacity(String user, long count) {
    long own = held.getOrDefault(user, 0L);
    long share = (max - used + own) / 2;
    return fits(user, count) && (user.isEmpty() ? used <= max / 2 : own <= share / 2);
  }

  public synchronized long used() {
    return used;
  }
}
