package io.flotilla.client.internal.read;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Which delivered events count as processed. Delivery alone never makes an event processed: only
 * {@link #confirm} and {@link #seek} do, and only the application causes those. Guarded by the
 * {@link Fetcher}'s monitor.
 */
public final class Progress {

  private final Fetcher fetcher;

  /** The first delivered event that is not processed, for the partitions that have one. */
  private final Map<PartitionReader, Long> unprocessed = new HashMap<>();

  /** Whether a handler has the unprocessed events now. */
  boolean handling;

  Progress(Fetcher fetcher) {
    this.fetcher = fetcher;
  }

  void delivered(PartitionReader reader, long firstOffset) {
    unprocessed.putIfAbsent(reader, firstOffset);
  }

  /** Whether any delivered event does not count as processed yet. */
  public boolean hasUnprocessed() {
    return !unprocessed.isEmpty();
  }

  /** The offset before which all events are processed. */
  public long processed(PartitionReader reader) {
    return unprocessed.getOrDefault(reader, reader.handedOut);
  }

  /** The offset that the application sees: after polled events, and before those in a handler. */
  public long position(PartitionReader reader) {
    return handling ? processed(reader) : reader.handedOut;
  }

  /** Marks all delivered events as processed. */
  void confirm() {
    unprocessed.clear();
  }

  /** Marks the delivered events before this offset as processed, and the others as unprocessed. */
  public void confirm(PartitionReader reader, long offset) {
    if (offset < reader.handedOut) {
      unprocessed.put(reader, offset);
    } else {
      unprocessed.remove(reader);
    }
  }

  /** Continues reading at this offset. */
  public void seek(PartitionReader reader, long offset) {
    unprocessed.remove(reader);
    fetcher.seek(reader, offset);
  }

  /** Moves a partition back to its first unprocessed event. */
  public void rewind(PartitionReader reader) {
    Long first = unprocessed.get(reader);
    if (first != null) {
      seek(reader, first);
    }
  }

  /** Moves all partitions back to their first unprocessed events. */
  public void rewind() {
    List.copyOf(unprocessed.keySet()).forEach(this::rewind);
  }
}
