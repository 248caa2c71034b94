package io.flotilla.node.queue;

import com.google.common.hash.Hashing;
import io.flotilla.proto.types.v1.Event;
import java.nio.charset.StandardCharsets;

/** The hashes that leases store. They must never change. Pure. */
final class Hashes {
  /** Stands for an event without a key, or without an order. */
  static final long NO_KEY = 0;

  private Hashes() {}

  /** Identifies a worker by its user (see model.Owners) and its name. */
  static long worker(long owner, String name) {
    return Hashing.farmHashFingerprint64().hashString(name, StandardCharsets.UTF_8).asLong()
        ^ owner;
  }

  /** Two keys with one hash only wait for each other. */
  static long key(Event event) {
    return event.hasKey()
        ? Hashing.farmHashFingerprint64().hashBytes(event.getKey().toByteArray()).asLong() | 1
        : NO_KEY;
  }
}
