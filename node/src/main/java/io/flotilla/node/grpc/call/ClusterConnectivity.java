package io.flotilla.node.grpc.call;

import io.flotilla.work.TaskThread;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Tracks whether this node is in contact with the cluster. Without a known leader of the metadata
 * for three seconds, it is probably cut off. It then refuses calls that need other nodes, so that
 * clients ask another node. Watchers are sent to another node, too. It still serves what it leads
 * and knows. Checks every 250 ms on {@code flotilla-contact}; thread-safe.
 */
public final class ClusterConnectivity implements AutoCloseable {
  private static final Duration LOOK_EVERY = Duration.ofMillis(250);
  private static final Duration LOST_AFTER = Duration.ofSeconds(3);

  private final BooleanSupplier led;
  private final TaskThread thread =
      new TaskThread("flotilla-contact", "the check of contact with the cluster failed");
  private final Set<Runnable> watching = ConcurrentHashMap.newKeySet();
  private volatile boolean lost;
  private long ledNanos = System.nanoTime(); // confined to the thread

  /**
   * @param led a leader of the metadata is known now
   */
  public ClusterConnectivity(BooleanSupplier led) {
    this.led = led;
  }

  /** Begins to look. */
  public void start() {
    thread.repeat(LOOK_EVERY, LOOK_EVERY, this::look);
  }

  private void look() {
    long now = System.nanoTime();
    if (led.getAsBoolean()) {
      ledNanos = now;
      lost = false;
    } else if (!lost && now - ledNanos > LOST_AFTER.toNanos()) {
      lost = true;
      watching.forEach(thread::execute); // One that throws does not stop the others.
    }
  }

  /** Nothing has been heard for too long. */
  public boolean isLost() {
    return lost;
  }

  /** Runs the task each time that contact is lost; hand off. Answers how to end that. */
  public Runnable whenLost(Runnable task) {
    watching.add(task);
    return () -> watching.remove(task);
  }

  @Override
  public void close() {
    thread.close();
  }
}
