package io.flotilla.node.security;

import io.flotilla.node.model.Time;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * What a node in the mode {@code observe} would have refused: the last {@value #KEPT_MAX} different
 * refusals. Thread-safe.
 */
public final class Observations {

  /** Stands for callers who have not proved who they are. */
  public static final String ANONYMOUS = "anonymous";

  private static final int KEPT_MAX = 500;

  /** Who would be refused, and why. */
  public record Observation(String user, String address, String message) {}

  private final Map<Observation, Instant> last = new LinkedHashMap<>(16, 0.75f, true);
  private final Time time;

  Observations(Time time) {
    this.time = time;
  }

  public synchronized void add(String user, String address, String message) { // guards last
    last.put(new Observation(user, address, message), Instant.ofEpochMilli(time.unixMs()));
    if (last.size() > KEPT_MAX) {
      last.remove(last.keySet().iterator().next());
    }
  }

  /** When each was seen last. */
  public synchronized Map<Observation, Instant> all() { // guards last
    return new LinkedHashMap<>(last);
  }
}
