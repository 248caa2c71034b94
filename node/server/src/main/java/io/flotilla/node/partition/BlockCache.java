package io.flotilla.node.partition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.TransferTime;
import io.flotilla.node.core.log.EvictedBlocks;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.task.Slots;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Loads the blocks of evicted segments on virtual threads, and keeps them for their readers. No
 * method blocks. Thread-safe; one for each node.
 *
 * <p>A block is <i>held</i> from the start of its load until it is read to its end, or for two
 * seconds after the load. It then counts against the share of the user who asked first. A load
 * waits for room, and never displaces a held block. So any number of readers advance. Other blocks
 * stay as long as they fit, the most recently used ones first.
 */
public final class BlockCache implements AutoCloseable {
  private static final int THREADS = 16;
  private static final Duration TICK = Duration.ofMillis(50);
  private static final Duration HOLD = Duration.ofSeconds(2);

  /** Readers get a load's fault for this long. Then the next one tries again. */
  private static final Duration FAULT_KEPT = Duration.ofSeconds(1);

  /** Readers get an error after this time. It includes the wait for a thread. */
  private static final Duration LOAD_MAX = Duration.ofSeconds(30);

  /** A load counts at least this much, which also limits the loads that wait for a thread. */
  private static final int LOAD_BYTES_MIN = 256 << 10;

  /** The estimated heap of a batch, without its payload. */
  private static final int OBJECT_BYTES = 256;

  /** A block of a segment. */
  record Block(PartitionId partition, Segment segment, int index) {
    Key key() {
      return new Key(partition, segment.getRandom(), index);
    }

    long bytes() {
      return Math.max(LOAD_BYTES_MIN, segment.getBlocks(index).getBytes());
    }
  }

  record Key(PartitionId partition, long segment, int index) {}

  /** Guarded by the cache's lock. */
  private static final class Entry {
    final String user;
    final long countedBytes;
    final Set<Runnable> signals = new HashSet<>();
    long bytes;
    long sinceNanos;
    boolean followed;
    @Nullable Future<?> load;
    @Nullable List<StoredBatch> batches;
    @Nullable RuntimeException fault;

    Entry(String user, long bytes, long countedBytes) {
      this.countedBytes = countedBytes;
      this.user = user;
      this.bytes = bytes;
    }

    boolean loads() {
      return batches == null && fault == null;
    }
  }

  private final long bytesMax;
  private final Time time;
  private final Slots capacity;
  private final ThreadPoolExecutor threads =
      TaskThread.pool(TaskThread.virtual("flotilla-evicted-get"), THREADS, Integer.MAX_VALUE);
  private final TaskThread timer =
      new TaskThread("flotilla-evicted-timer", "could not release blocks; retrying");
  private final LongAdder loadedBytes = new LongAdder();
  private final LongAdder faults = new LongAdder();
  private volatile EvictedBlocks bucket = EvictedBlocks.NONE;

  @GuardedBy("this")
  private final Map<Key, Entry> held = new HashMap<>();

  @GuardedBy("this")
  private final Map<Key, Entry> idle = new LinkedHashMap<>(16, 0.75f, true);

  /** The signals of the readers that found no room. */
  @GuardedBy("this")
  private final Set<Runnable> refused = new HashSet<>();

  @GuardedBy("this")
  private long idleBytes;

  @GuardedBy("this")
  private boolean ticking;

  /**
   * @param bytesMax for held blocks. The others take up to half as much
   */
  BlockCache(long bytesMax, Time time) {
    this.bytesMax = bytesMax;
    this.time = time;
    this.capacity = new Slots(bytesMax);
  }

  /** Sets where blocks come from. That source blocks. Call before the first read. */
  public void loadFrom(EvictedBlocks source) {
    bucket = source;
  }

  /** The bytes that were read from the bucket. */
  public long loadedBytes() {
    return loadedBytes.sum();
  }

  /** The loads that have failed. */
  public long faults() {
    return faults.sum();
  }

  /** A block's batches. Throws {@link NotLoaded}, or the fault of its load. */
  synchronized List<StoredBatch> get(Block block, String user) {
    Entry entry = find(block, user);
    if (entry != null && entry.batches != null) {
      return entry.batches;
    }
    if (entry != null && entry.fault != null) {
      throw entry.fault;
    }
    throw new NotLoaded(signal -> await(entry, signal));
  }

  /** Starts the load if the block is not here. Null if there is no room for it. */
  @GuardedBy("this")
  private @Nullable Entry find(Block block, String user) {
    Key key = block.key();
    Entry known = held.containsKey(key) ? held.get(key) : idle.get(key);
    if (known != null) {
      return known;
    }
    if (threads.isShutdown()) {
      throw FlotillaException.notLeader("this node is stopping", null);
    }
    // A block with a large event would otherwise wait until nobody else reads.
    long counted = Math.min(block.bytes(), Math.max(BatchLimits.LARGE_BYTES, bytesMax / 2));
    if (!capacity.tryAcquire(user, counted)) {
      return null;
    }
    Entry entry = new Entry(user, block.bytes(), counted);
    entry.sinceNanos = time.nanos();
    entry.load = threads.submit(() -> load(block, entry));
    held.put(key, entry);
    startTicking();
    return entry;
  }

  /** True once for each loaded block: its reader should then ask for the next ones. */
  synchronized boolean takeFirstUse(Key key) {
    Entry entry = held.containsKey(key) ? held.get(key) : idle.get(key);
    boolean first = entry != null && !entry.followed;
    if (entry != null) {
      entry.followed = true;
    }
    return first;
  }

  /** Loads a block that will be needed soon. False if the room must be left for waiting readers. */
  synchronized boolean readAhead(Block block, String user) {
    return held.containsKey(block.key())
        || (refused.isEmpty()
            && capacity.used() + block.bytes() <= bytesMax / 2
            && find(block, user) != null);
  }

  private Waiter await(@Nullable Entry entry, Runnable signal) {

    synchronized (this) {
      if (entry == null || entry.loads()) {
        Set<Runnable> signals = entry == null ? refused : entry.signals;
        signals.add(signal);
        startTicking();
        return () -> forget(signals, signal);
      }
    }
    signal.run();
    return () -> {};
  }

  private synchronized void forget(Set<Runnable> signals, Runnable signal) {
    signals.remove(signal);
  }

  private void load(Block block, Entry entry) {
    try {
      end(entry, bucket.read(block.partition(), block.segment(), block.index()), null);
      loadedBytes.add(block.segment().getBlocks(block.index()).getBytes());
    } catch (RuntimeException e) {
      end(entry, null, e);
    }
  }

  private void end(
      Entry entry, @Nullable List<StoredBatch> batches, @Nullable RuntimeException fault) {
    List<Runnable> due;
    synchronized (this) {
      if (!entry.loads()) {
        return; // It has timed out.
      }
      entry.batches = batches;
      entry.fault = fault;
      entry.load = null;
      entry.sinceNanos = time.nanos();
      faults.add(fault == null ? 0 : 1);
      due = List.copyOf(entry.signals);
      entry.signals.clear();
    }
    due.forEach(Runnable::run);
  }

  /** A reader has no more use for a block. */
  synchronized void release(Key key) {
    Entry entry = held.get(key);
    if (entry == null || entry.loads()) {
      return;
    }
    held.remove(key);
    capacity.release(entry.user, entry.countedBytes);
    if (entry.batches != null) {
      entry.bytes += (long) OBJECT_BYTES * entry.batches.size();
      idle.put(key, entry);
      idleBytes += entry.bytes;
    }
    for (Iterator<Entry> oldest = idle.values().iterator();
        idleBytes > bytesMax / 2 && idle.size() > 1;
        oldest.remove()) {
      idleBytes -= oldest.next().bytes;
    }
  }

  @GuardedBy("this")
  private void startTicking() {
    if (!ticking) {
      ticking = true;
      var unused = timer.after(TICK, this::tick);
    }
  }

  private void tick() {
    List<Runnable> due = new ArrayList<>();
    synchronized (this) {
      Map.copyOf(held).forEach((key, entry) -> expire(key, entry, due));
      due.addAll(refused);
      refused.clear();
      ticking = false;
      if (!held.isEmpty()) {
        startTicking();
      }
    }
    due.forEach(Runnable::run);
  }

  private void expire(Key key, Entry entry, List<Runnable> due) {
    Duration loadMax = LOAD_MAX.plus(TransferTime.of(entry.bytes));
    Duration limit = entry.loads() ? loadMax : entry.fault != null ? FAULT_KEPT : HOLD;
    if (time.nanos() - entry.sinceNanos < limit.toNanos()) {
      return;
    }
    Future<?> load = entry.load;
    if (load == null) {
      release(key);
      return;
    }
    FlotillaException late =
        new FlotillaException(
            ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE,
            "evicted events cannot be read: the bucket has not answered in %d s"
                .formatted(loadMax.toSeconds()));
    due.add(() -> {
      end(entry, null, late);
      load.cancel(true);
      threads.purge();
    });
  }

  /** Does not wait for loads: a request to the bucket may hang. */
  @Override
  public void close() {
    synchronized (this) {
      threads.shutdownNow();
    }
    timer.close();
  }
}
