package io.flotilla.node.security;

import io.flotilla.node.config.SecurityConfig.Mode;
import io.flotilla.node.model.Time;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The {@code security.mode} of the other nodes, as a node that observes has heard. Thread-safe. */
public final class PeerModes {

  /** A node that is gone for good must not keep the others from encrypting. */
  private static final Duration SILENT_MAX = Duration.ofSeconds(30);

  private record Heard(Mode mode, long nanos) {}

  private final Map<String, Heard> byAddress = new ConcurrentHashMap<>();
  private final Time time;

  PeerModes(Time time) {
    this.time = time;
  }

  /** The node at an address has answered. */
  public void heard(String address, Mode mode) {
    byAddress.put(address, new Heard(mode, time.nanos()));
  }

  /** Some node is open, and none enforces: one that comes back open must not cut those off. */
  public boolean needPlainText() {
    byAddress.values().removeIf(heard -> time.nanos() - heard.nanos > SILENT_MAX.toNanos());
    List<Mode> modes = byAddress.values().stream().map(Heard::mode).toList();
    return modes.contains(Mode.NONE) && !modes.contains(Mode.ENFORCE);
  }
}
