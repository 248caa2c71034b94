package io.flotilla.node.coordinator;

import io.flotilla.node.model.Time;
import io.flotilla.node.model.TrustedTime;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The clock for timestamps and expiry of consumer groups: the time that the nodes agree on,
 * advanced by the monotonic clock between two checks. A node that starts with a clock that is wrong
 * by weeks forgets nothing. Until they have agreed for the first time it is this node's own clock,
 * by which nothing may be forgotten. Thread-safe.
 */
public final class GroupTime implements Time {

  private static final long NANOS_A_MILLI = 1_000_000;

  private record Agreed(long ms, long nanos) {}

  private final TrustedTime trusted;
  private final Time time;
  private volatile @Nullable Agreed agreed;

  /**
   * @param time this node's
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

  @Override
  public long nanos() {
    return time.nanos();
  }

  /** A majority of the nodes has told its clock since this one started. */
  public boolean isAgreed() {
    return agreed != null;
  }

  /**
   * Looks at the clocks of the nodes; what was agreed on before stands when too few are heard.
   *
   * @param nodes all of the cluster
   */
  void agree(Set<Integer> nodes) {
    trusted.now(nodes).ifPresent(now -> agreed = new Agreed(now, nanos()));
  }
}
