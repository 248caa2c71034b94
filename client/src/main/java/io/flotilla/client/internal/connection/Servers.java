package io.flotilla.client.internal.connection;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The nodes that a call may go to: the bootstrap servers, and the nodes discovered since. A node
 * that could not be reached is avoided for a while. Thread-safe.
 */
final class Servers {

  /** A node that could not be reached, or is leaving, is not called directly for this long. */
  private static final Duration AVOID = Duration.ofSeconds(3);

  private final List<Address> given;
  private final Map<Address, Long> avoidedUntil = new ConcurrentHashMap<>();
  private volatile List<Address> all;
  private volatile Address current;

  Servers(List<Address> given) {
    this.given = List.copyOf(given);
    this.all = this.given;
    this.current = this.given.get(0);
  }

  /** All servers, bootstrap servers first; never empty. */
  List<Address> all() {
    return all;
  }

  /** Replaces the list of discovered nodes. */
  void learn(Collection<Address> nodes) {
    LinkedHashSet<Address> known = new LinkedHashSet<>(given);
    known.addAll(nodes);
    all = List.copyOf(known);
    avoidedUntil.keySet().retainAll(known);
  }

  /**
   * Returns the same server until it is avoided, then the next one that is not. If all are avoided,
   * returns the one that failed longest ago.
   */
  Address any() {
    Address next = firstUsable(0);
    current = next;
    return next;
  }

  /**
   * Makes {@link #any} move to the next node, without avoiding this one. For a node that responds
   * but cannot serve the call.
   */
  void skip(Address address) {
    if (address.equals(current)) {
      current = firstUsable(1);
    }
  }

  private Address firstUsable(int skipped) {
    List<Address> candidates = all;
    int first = Math.max(0, candidates.indexOf(current)) + skipped;
    for (int i = 0; i < candidates.size(); i++) {
      Address candidate = candidates.get((first + i) % candidates.size());
      if (!avoided(candidate)) {
        return candidate;
      }
    }
    long now = System.nanoTime();
    return Collections.min(
        candidates, Comparator.comparingLong(one -> avoidedUntil.getOrDefault(one, now) - now));
  }

  void avoid(Address address) {
    avoidedUntil.put(address, System.nanoTime() + AVOID.toNanos());
  }

  boolean avoided(Address address) {
    Long until = avoidedUntil.get(address);
    if (until == null) {
      return false;
    }
    if (until - System.nanoTime() > 0) {
      return true;
    }
    avoidedUntil.remove(address, until);
    return false;
  }
}
