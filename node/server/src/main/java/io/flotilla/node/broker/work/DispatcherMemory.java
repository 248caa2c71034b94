package io.flotilla.node.broker.work;

import io.flotilla.task.Slots;

/** The heap that a node's dispatchers have for keys and for decoded batches. Thread-safe. */
final class DispatcherMemory {
  /** Every dispatcher may have this much for keys. Its worker's stream is charged for it. */
  static final long OWN_KEY_BYTES = 2 << 10;

  /** A dispatcher's next keys have a pool of their own, so that large groups cannot stop it. */
  private static final long FIRST_KEY_BYTES = 32 << 10;

  private static final long UNIT_BYTES = 4 << 10;

  private final Slots firstKeyBytes;
  private final Slots keyBytes;
  private final Slots eventBytes;

  DispatcherMemory(long keyBytesMax, long eventBytesMax) {
    firstKeyBytes = new Slots(keyBytesMax / 4);
    keyBytes = new Slots(keyBytesMax - keyBytesMax / 4);
    eventBytes = new Slots(eventBytesMax);
  }

  Share share(String user) {
    return new Share(
        new Reservation(firstKeyBytes, user),
        new Reservation(keyBytes, user),
        new Reservation(eventBytes, user));
  }

  /** One dispatcher's part. A resize returns false if there is no room. Not thread-safe. */
  static final class Share {
    private final Reservation firstKeys;
    private final Reservation keys;
    private final Reservation events;

    private Share(Reservation firstKeys, Reservation keys, Reservation events) {
      this.firstKeys = firstKeys;
      this.keys = keys;
      this.events = events;
    }

    boolean resizeKeys(long bytes) {
      long shared = bytes - OWN_KEY_BYTES;
      var unused = firstKeys.resize(Math.min(shared, FIRST_KEY_BYTES));
      return keys.resize(shared - firstKeys.held);
    }

    boolean resizeEvents(long bytes) {
      return events.resize(bytes);
    }

    void close() {
      var unused = resizeKeys(0) && resizeEvents(0);
    }
  }

  private static final class Reservation {
    private final Slots slots;
    private final String user;
    private long held;

    Reservation(Slots slots, String user) {
      this.slots = slots;
      this.user = user;
    }

    boolean resize(long bytes) {
      long wanted = (Math.max(0, bytes) + UNIT_BYTES - 1) / UNIT_BYTES * UNIT_BYTES;
      if (wanted > held && !slots.tryAcquire(user, wanted - held)) {
        return false;
      } else if (wanted < held) {
        slots.release(user, held - wanted);
      }
      held = wanted;
      return true;
    }
  }
}
