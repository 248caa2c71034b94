package io.flotilla.node.model;

import io.flotilla.proto.state.v1.PartitionState;

/**
 * The offsets that bound a partition's log at one moment: start ≤ stable ≤ end.
 *
 * @param start the first offset that is kept
 * @param stable the first offset whose event is not final yet. Readers of committed events,
 *     retention and compaction stop there. It is never inside a batch
 * @param end the offset that the next event gets
 */
public record LogBounds(long start, long stable, long end) {

  /** The bounds of a stored log. Without transactions, an event is final once it is applied. */
  public static LogBounds of(PartitionState state) {
    return new LogBounds(state.getLogStartOffset(), state.getNextOffset(), state.getNextOffset());
  }

  /** The first offset that a reader cannot read yet. */
  public long readableEnd(Isolation isolation) {
    return isolation == Isolation.READ_COMMITTED ? stable : end;
  }

  /**
   * The bounds to report to a reader that has started at an offset. That may be above the stable
   * offset, or above the end of a follower that lags. A reader must never be sent back.
   */
  public LogBounds atLeast(long offset) {
    return offset <= stable ? this : new LogBounds(start, offset, Math.max(end, offset));
  }
}
