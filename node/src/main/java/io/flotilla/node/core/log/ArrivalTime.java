package io.flotilla.node.core.log;

import io.flotilla.proto.state.v1.PartitionState;

/**
 * Corrects append times after a leader's clock was ahead: its events arrived no later than the
 * moment when that was noticed. Pure.
 */
public final class ArrivalTime {

  private ArrivalTime() {}

  /** In milliseconds since 1970, of an event that was stamped so. */
  public static long ofEvent(PartitionState state, long offset, long appendTimeMs) {
    return offset < state.getClockAheadBelowOffset()
        ? Math.min(appendTimeMs, state.getClockAheadUntilUnixMs())
        : appendTimeMs;
  }
}
