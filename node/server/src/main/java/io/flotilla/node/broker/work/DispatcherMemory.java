package io.flotilla.node.broker.work;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.flotilla.node.broker.request.CallAccount;
import io.flotilla.node.budget.Holding;
import io.flotilla.task.Slots;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The heap that a node's dispatchers have for keys and for decoded batches.
 *
 * <p>A group with many failing keys could take all memory for keys, and keep it for hours. So each
 * dispatcher has a fair share: equal for each user, then for its groups, then for their partitions.
 * It may take more while there is room. If another one then cannot get its share, it must start
 * again.
 *
 * <p>A dispatcher must load its stored leases even if there is no room, or they would never end. So
 * whatever it needs and does not get here is charged to its user, like a call. Thread-safe.
 */
final class DispatcherMemory {
  /** Every dispatcher may have this much for keys. The node that watches it is charged for it. */
  static final long OWN_KEY_BYTES = 2 << 10;

  private static final long UNIT_BYTES = 4 << 10;

  private final long keyBytesMax;
  private final Slots eventBytes;

  // Guarded by this instance's monitor.
  private final Map<String, Multiset<String>> holders = new HashMap<>(); // user → groups
  private long keyBytes;
  private boolean shareIsLacking;

  DispatcherMemory(long keyBytesMax, long eventBytesMax) {
    this.keyBytesMax = keyBytesMax;
    this.eventBytes = new Slots(eventBytesMax);
  }

  Share share(String user, String group, Holding ofUser) {
    return new Share(user, group, ofUser);
  }

  private static long units(long bytes) {
    return (Math.max(0, bytes) + UNIT_BYTES - 1) / UNIT_BYTES * UNIT_BYTES;
  }

  /** The rest is kept for those below their share, so that a restart is seldom needed. */
  private long dividedBytes() {
    return keyBytesMax / 4 * 3;
  }

  /** One dispatcher's part. A resize returns false if there is no room. Not thread-safe. */
  final class Share {
    private final String user;
    private final String group;
    private final Holding ofUser;
    private long keys;
    private long keysOfUser;
    private long events;

    private Share(String user, String group, Holding ofUser) {
      this.ofUser = ofUser;
      this.user = user;
      this.group = group;
    }

    boolean resizeKeys(long bytes) {
      long wanted = units(bytes - OWN_KEY_BYTES);
      long before = keys;
      if (wanted == before) {
        return true;
      }
      synchronized (DispatcherMemory.this) {
        setKeys(wanted);
        boolean fair = wanted < before || wanted <= fairBytes();
        if (keyBytes > (fair ? keyBytesMax : dividedBytes())) {
          shareIsLacking |= fair;
          setKeys(before);
        }
        return keys == wanted;
      }
    }

    /** Throws THROTTLED if the user has no room either. Less than a unit is not charged. */
    void requireKeys(long bytes) {
      long lacking = resizeKeys(bytes) ? 0 : units(bytes - OWN_KEY_BYTES) - keys - UNIT_BYTES;
      if (lacking <= keysOfUser) {
        ofUser.add(lacking - keysOfUser);
      } else if (!ofUser.tryAdd(lacking - keysOfUser)) {
        throw CallAccount.full();
      }
      keysOfUser = lacking;
    }

    private void setKeys(long bytes) {
      Multiset<String> groups = holders.computeIfAbsent(user, any -> HashMultiset.create());
      groups.setCount(group, groups.count(group) + Long.signum(bytes) - Long.signum(keys));
      if (groups.isEmpty()) {
        holders.remove(user);
      }
      keyBytes += bytes - keys;
      keys = bytes;
    }

    private long fairBytes() {
      Multiset<String> groups = Objects.requireNonNull(holders.get(user));
      return dividedBytes() / holders.size() / groups.elementSet().size() / groups.count(group);
    }

    /** Whether the dispatcher must end, because another one needs its memory. */
    boolean mustYield() {
      synchronized (DispatcherMemory.this) {
        boolean yields = shareIsLacking && keys > 0 && keys > fairBytes() + fairBytes() / 8;
        shareIsLacking &= !yields;
        return yields;
      }
    }

    boolean resizeEvents(long bytes) {
      long wanted = units(bytes);
      if (wanted > events && !eventBytes.tryAcquire(user, wanted - events)) {
        return false;
      } else if (wanted < events) {
        eventBytes.release(user, events - wanted);
      }
      events = wanted;
      return true;
    }

    void close() {
      var unused = resizeKeys(0) && resizeEvents(0);
      ofUser.close();
    }
  }
}
