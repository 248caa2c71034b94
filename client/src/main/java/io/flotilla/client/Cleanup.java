package io.flotilla.client;

/** A topic's cleanup policy: what happens to old events. */
public enum Cleanup {
  /** Events are deleted by retention time and size. */
  DELETE,
  /** An event is deleted when its key has a newer one. The last event of each key is kept. */
  COMPACT,
  /** Both retention and compaction delete events. */
  BOTH
}
