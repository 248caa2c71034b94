package io.flotilla.work;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A small semaphore that users share. A user gets a slot only while it has fewer than are free, so
 * it cannot take all. Thread-safe.
 */
public final class Slots {
  private final int max;
  private final List<String> users = new ArrayList<>(); // one for each slot; guarded by this

  public Slots(int max) {
    this.max = max;
  }

  /** Takes a slot if the user may. An empty name stands for all users, and may take all. */
  public synchronized boolean tryAcquire(String user) { // guards users
    int own = user.isEmpty() ? 0 : Collections.frequency(users, user);
    return own < max - users.size() && users.add(user);
  }

  public synchronized void release(String user) { // guards users
    users.remove(user);
  }

  public synchronized int used() { // guards users
    return users.size();
  }
}
