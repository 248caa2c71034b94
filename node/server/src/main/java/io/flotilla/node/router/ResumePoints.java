package io.flotilla.node.router;

import static java.util.Objects.requireNonNull;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.RemovalCause;
import com.google.common.cache.RemovalNotification;
import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;

/**
 * What "latest" means for the Kafka consumers that were just left without a position. Such a
 * consumer asks for the log's start or its end, and names no group. If it has been here before, the
 * end would skip events. So it gets the end as of an earlier time.
 *
 * <p>Many clients may have its client id, so no request can end a point for others. Only its
 * group's commit does, or time. A connection that fetches has a position, and gets the present end.
 * Thread-safe.
 */
public final class ResumePoints {
  /** The heap for all points, which is enough for 70,000. Those unused the longest go first. */
  static final long BYTES_MAX = 32 << 20;

  private static final int POINT_BYTES = 360;
  private static final int GROUP_BYTES = 100;
  private static final int CONNECTION_BYTES = 48;
  private static final int CONNECTIONS_MAX = 1_000;

  /** A point that is pushed out while valid is kept for its whole topic, in steps of this time. */
  private static final long STEP_NANOS = Duration.ofSeconds(10).toNanos();

  /** With this many, no further group may begin without a position until some have ended. */
  static final int PUSHED_OUT_MAX = 50_000;

  /** Beyond this many groups, a point forgets those whose time is over. */
  private static final int GROUPS_KEPT = 16;

  /** Enough for a client to find a partition's next leader. */
  public static final Duration VALID = Duration.ofMinutes(1);

  private record Key(long reader, PartitionId partition) {}

  private record TopicKey(long reader, int topicId) {}

  /**
   * Why a consumer has no position.
   *
   * @param group empty if it has none. Then the first answer ends the point
   * @param generation a group begins once in each, unless nobody has fetched since
   */
  public record Start(String group, long generation, long unixMs) {}

  private record Timed(Start start, long untilNanos) {}

  /** Changed under its monitor. */
  private static final class Point {
    final Map<String, Timed> groups = new ConcurrentHashMap<>();
    final Set<Integer> placed = new HashSet<>();
    int sweepAbove = GROUPS_KEPT;
    int longestName;
    volatile int bytes = POINT_BYTES;
  }

  /** By the step in which they end. */
  private final NavigableMap<Long, Map<TopicKey, Long>> pushedOut = new ConcurrentSkipListMap<>();

  /** A point outlasts its time, or a member that has a position could renew it. */
  private final Map<Key, Point> points =
      CacheBuilder.newBuilder()
          .maximumWeight(BYTES_MAX)
          .weigher((Key _, Point point) -> point.bytes)
          .expireAfterAccess(Duration.ofDays(1))
          .removalListener(this::removed)
          .build()
          .asMap();

  private final Time time;
  private volatile long untilNanos;

  public ResumePoints(Time time) {
    this.time = time;
    this.untilNanos = time.nanos();
  }

  private void removed(RemovalNotification<Key, Point> gone) {
    if (gone.getCause() != RemovalCause.SIZE) {
      return;
    }
    Key key = requireNonNull(gone.getKey());
    for (Timed one : requireNonNull(gone.getValue()).groups.values()) {
      if (isAhead(one.untilNanos)) {
        pushedOut
            .computeIfAbsent(
                Math.floorDiv(one.untilNanos, STEP_NANOS), _ -> new ConcurrentHashMap<>())
            .merge(new TopicKey(key.reader, key.partition.topicId()), one.start.unixMs, Math::min);
      }
    }
  }

  private Collection<Map<TopicKey, Long>> stillPushedOut() {
    pushedOut.headMap(Math.floorDiv(time.nanos(), STEP_NANOS)).clear();
    return pushedOut.values();
  }

  /** No valid point is ever forgotten. So while this holds, whoever would need one has to wait. */
  public boolean isFull() {
    return stillPushedOut().stream().mapToInt(Map::size).sum() >= PUSHED_OUT_MAX;
  }

  /** Identifies a consumer on all its connections. */
  public static long reader(long owner, String clientId) {
    return Hashing.sha256().hashUnencodedChars(owner + " " + clientId).asLong();
  }

  /** False if no point is valid. Each fetch asks, so it takes no lock. */
  public boolean mayHaveAny() {
    return isAhead(untilNanos);
  }

  private boolean isAhead(long nanos) {
    return time.nanos() - nanos < 0;
  }

  /** Notes that a consumer was left without a position. Returns whether its group begins anew. */
  @CanIgnoreReturnValue
  public boolean add(long reader, PartitionId partition, Start start, Duration valid) {
    Key key = new Key(reader, partition);
    Point point = points.computeIfAbsent(key, _ -> new Point());
    synchronized (point) {
      Timed old = point.groups.get(start.group);
      long until = time.nanos() + valid.toNanos();
      if (old != null && !start.group.isEmpty() && old.start.generation >= start.generation) {
        if (point.placed.isEmpty() && until - old.untilNanos > 0) {
          point.groups.put(start.group, new Timed(old.start, until)); // It may have got no answer.
          untilNanos = time.nanos() + VALID.toNanos();
        }
        return false;
      }
      if (point.groups.size() > point.sweepAbove) {
        point.groups.values().removeIf(one -> !isAhead(one.untilNanos));
        point.sweepAbove = Math.max(GROUPS_KEPT, 2 * point.groups.size());
      }
      untilNanos = time.nanos() + VALID.toNanos();
      point.groups.put(start.group, new Timed(start, until));
      point.longestName = Math.max(point.longestName, start.group.length());
      point.placed.clear();
      weigh(key, point);
      return true;
    }
  }

  /** The cache asks for a weight only when a value is written. */
  private void weigh(Key key, Point point) {
    point.bytes =
        POINT_BYTES
            + point.groups.size() * (GROUP_BYTES + point.longestName)
            + point.placed.size() * CONNECTION_BYTES;
    points.replace(key, point, point);
  }

  /**
   * The time at which the log ends for a reader that asks for a position; 0 = now.
   *
   * @param committed whether a group has committed in the partition
   */
  public long answer(
      long reader, PartitionId partition, int connection, Predicate<String> committed) {
    Key key = new Key(reader, partition);
    Point point = points.get(key);
    long unixMs = Long.MAX_VALUE;
    if (point != null) {
      synchronized (point) {
        if (point.placed.contains(connection)) {
          return 0;
        }
      }
      for (Timed one : point.groups.values()) {
        if (one.start.unixMs < unixMs
            && isAhead(one.untilNanos)
            && !committed.test(one.start.group)) {
          unixMs = one.start.unixMs;
        }
      }
    }
    for (Map<TopicKey, Long> step : stillPushedOut()) {
      unixMs =
          Math.min(unixMs, step.getOrDefault(new TopicKey(reader, partition.topicId()), unixMs));
    }
    return unixMs == Long.MAX_VALUE ? 0 : unixMs;
  }

  /** Notes that a consumer has got an offset. Without a group, no commit would end its point. */
  public void answered(long reader, PartitionId partition) {
    Point point = points.get(new Key(reader, partition));
    if (point != null) {
      synchronized (point) {
        point.groups.remove("");
      }
    }
  }

  /** Notes that a connection has a position. */
  public void fetches(long reader, PartitionId partition, int connection) {
    Key key = new Key(reader, partition);
    Point point = points.get(key);
    if (point != null) {
      synchronized (point) {
        if (point.placed.size() < CONNECTIONS_MAX
            && point.groups.values().stream().anyMatch(one -> isAhead(one.untilNanos))
            && point.placed.add(connection)) {
          weigh(key, point);
        }
      }
    }
  }
}
