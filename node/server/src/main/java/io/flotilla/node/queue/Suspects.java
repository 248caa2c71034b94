package io.flotilla.node.queue;

import io.flotilla.proto.state.v1.Attempts;

/**
 * Finds the job that crashes its workers (a poison pill), without stopping the others.
 *
 * <p>When a worker dies, all of its leases expire, and any of their jobs may be the cause. So an
 * expiry is no failure at first. After two, a job is a <i>suspect</i>. A worker runs at most 64
 * suspects at a time, 8 of those with three expiries, or one with more. Only that one is blamed for
 * a further expiry. To count this, each worker has 64 points, of which each running suspect takes
 * some. Pure.
 */
public final class Suspects {
  public static final int WORKER_POINTS = 64;

  private Suspects() {}

  /** The points that a job takes; 0 if it is no suspect. */
  static int points(Attempts attempts) {
    return switch (attempts.getExpiries()) {
      case 0, 1 -> 0;
      case 2 -> 1;
      case 3 -> 8;
      default -> WORKER_POINTS;
    };
  }
}
