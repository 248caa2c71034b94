package io.flotilla.node.coordinator;

import io.flotilla.node.model.Time;
import io.flotilla.node.model.TrustedTime;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The clock for timestamps and expiry of consumer groups: the time that the nodes agree on,
 * advanced by the monotonic clock between two checks. So a node whose clock is wrong by weeks at
 * startup expires nothing. Until the nodes first agree, this is the node's own clock, which must
 * not be used for expiry. Thread-safe.
 */
public final class GroupTime implements Time {

  private static final long NANOS_A_MILLI = 1_000_000;

  /** A larger difference comes from a wrong clock, not from a slow report. */
  private static final long LAG_MS_MAX = 5_000;

  private record Agreed(long ms, long nanos, boolean alone) {}

  private final TrustedTime trusted;
  private final Time time;
  private volatile @Nullable Agreed agreed;

  /**
   * @param time this node's clock
   */
  public GroupTime(TrustedTime trusted, Time time) {
    this.trusted = trusted;
    this.time = time;
  }

  @Override
  public long unixMs() {
    Agreed last = agreed;
    return last == null ? trusted.alone() : last.ms + (nanos() - last.nanos) / NANOS_A_MILLI;
  }

  /**
   * The time for due times, in milliseconds since 1970; empty until the nodes have agreed. A single
   * node uses its wall clock, because its monotonic clock stands still while it is suspended.
   */
  public OptionalLong dueMs() {
    Agreed last = agreed;
    return last == null
        ? OptionalLong.empty()
        : OptionalLong.of(last.alone ? trusted.here() : unixMs());
  }

  /**
   * By how many milliseconds {@link #dueMs} may be behind, because the other nodes' reports were
   * slow to arrive. It jumps ahead by that much when they are fast again, which would shorten a
   * delay.
   */
  public long lagMs() {
    long here = trusted.here();
    long lag = here - dueMs().orElse(here);
    return lag > 0 && lag <= LAG_MS_MAX ? lag : 0;
  }

  @Override
  public long nanos() {
    return time.nanos();
  }

  /** Whether a majority of the nodes has reported its clock since this node started. */
  public boolean isAgreed() {
    return agreed != null;
  }

  /**
   * Updates the agreed time from the nodes' clocks. Keeps the previous one if too few respond.
   *
   * @param nodes all nodes of the cluster
   */
  void agree(Set<Integer> nodes) {
    trusted.now(nodes).ifPresent(now -> agreed = new Agreed(now, nanos(), nodes.size() == 1));
  }
}
