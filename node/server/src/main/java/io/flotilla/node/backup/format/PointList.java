package io.flotilla.node.backup.format;

import io.flotilla.proto.state.v1.PointWriters;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A summary of the points in a folder. It keeps only a few names, however many points there are.
 * Confined to one thread.
 */
public final class PointList {

  /** A restore may fall back to a point this much older, if the chosen one is not whole. */
  private static final long FALLBACK_MS = 30_000;

  private static final int FALLBACKS_MAX = 20;

  private final Map<Long, PointName> newestByWriter = new HashMap<>();
  private final Deque<PointName> recent = new ArrayDeque<>();
  private @Nullable PointName oldest;
  private @Nullable PointName newest;
  private @Nullable PointName whole;
  private long count;

  private PointList() {}

  /**
   * Lists the points from a number on.
   *
   * @param wanted which points {@link #candidates} and {@link #whole} may return
   */
  public static PointList of(BackupFolder folder, long fromNumber, Predicate<PointName> wanted) {
    PointList list = new PointList();
    folder.points(
        fromNumber,
        (point, modified) -> {
          list.add(point, wanted.test(point));
          return true;
        });
    return list;
  }

  /** Lists all points. */
  public static PointList of(BackupFolder folder) {
    return of(folder, 0, point -> true);
  }

  private void add(PointName point, boolean wanted) {
    count++;
    oldest = oldest == null ? point : oldest;
    newest = point;
    newestByWriter.put(point.writer(), point);
    if (wanted) {
      whole = point.whole() ? point : whole;
      recent.addFirst(point);
      while (recent.size() > FALLBACKS_MAX
          || point.endedUnixMs() - recent.getLast().endedUnixMs() > FALLBACK_MS) {
        recent.removeLast();
      }
    }
  }

  public long count() {
    return count;
  }

  public @Nullable PointName oldest() {
    return oldest;
  }

  public @Nullable PointName newest() {
    return newest;
  }

  /** The last wanted point that is whole. */
  public @Nullable PointName whole() {
    return whole;
  }

  /** The last wanted point and those just before it, newest first. */
  public List<PointName> candidates() {
    return List.copyOf(recent);
  }

  /** The newest point that a history has not begun; null if there is none. */
  public @Nullable PointName foreignTo(PointWriters history) {
    return newestOf(point -> !point.belongsTo(history));
  }

  /** The newest point of a history, if it is the last one of its writer. */
  public @Nullable PointName newestOf(Predicate<PointName> history) {
    return newestByWriter.values().stream()
        .filter(history)
        .max(Comparator.comparingLong(PointName::number))
        .orElse(null);
  }
}
