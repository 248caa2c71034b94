package io.flotilla.node.core.log;

import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.SavedLog;

/**
 * Corrects append times that a leader recorded while its clock was ahead. They are capped at the
 * time when the clock error was detected. Pure.
 */
public final class ArrivalTime {

  private ArrivalTime() {}

  /** Returns an event's corrected append time, in milliseconds since 1970. */
  public static long ofEvent(PartitionState state, long offset, long appendTimeMs) {
    return offset < state.getClockAheadBelowOffset()
        ? Math.min(appendTimeMs, state.getClockAheadUntilUnixMs())
        : appendTimeMs;
  }

  /** Resets the last append time, which is in the future. */
  static PartitionState.Builder takeBack(long nowMs, PartitionState state) {
    return state.toBuilder()
        .setLastAppendTimeUnixMs(nowMs)
        .setClockAheadBelowOffset(state.getNextOffset())
        .setClockAheadUntilUnixMs(nowMs);
  }

  /** Takes over the correction of a log in a backup. */
  static PartitionState.Builder restore(SavedLog source, PartitionState state) {
    return state.toBuilder()
        .setClockAheadBelowOffset(source.getClockAheadBelowOffset())
        .setClockAheadUntilUnixMs(source.getClockAheadUntilUnixMs());
  }
}
