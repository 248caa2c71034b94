package io.flotilla.client.internal.read;

import java.util.Map;
import java.util.TreeMap;

/**
 * The histories of the offsets that a partition's reader has seen. The reader passes them with its
 * offsets, so that the cluster notices if those events were lost. Guarded by the {@link Fetcher}'s
 * monitor.
 */
final class SeenHistories {

  /** Older offsets get the oldest history that is kept. That is valid, but stricter. */
  private static final int COUNT_MAX = 100;

  /** The highest offset that was seen in each history. */
  private final TreeMap<Long, Long> byEnd = new TreeMap<>();

  /** Records the history of the event before an offset; 0 = not known. */
  void saw(long offset, long history) {
    if (history == 0 || before(offset) == history) {
      return;
    }
    Map.Entry<Long, Long> earlier = byEnd.lowerEntry(offset);
    if (earlier != null && earlier.getValue() == history) {
      byEnd.remove(earlier.getKey());
    }
    byEnd.put(offset, history);
    if (byEnd.size() > COUNT_MAX) {
      byEnd.pollFirstEntry();
    }
  }

  /** The history to pass with an offset; 0 if the reader has not seen the event before it. */
  long before(long offset) {
    Map.Entry<Long, Long> known = byEnd.ceilingEntry(offset);
    return known == null || offset <= 0 ? 0 : known.getValue();
  }
}
