package io.flotilla.node.membership;

import java.util.Arrays;

/** A probe's latency in ms, for each of the last ten seconds. Confined to one thread. */
final class Samples {

  static final int SECONDS = 10;

  /** More than the life of a report, so that a node which dies is silent before it seems slow. */
  static final int SUSTAINED_SECONDS = 6;

  private static final int OCCASIONAL_SECONDS = 3;

  private final long[] values = new long[SECONDS];
  private int next;

  void add(long ms) {
    values[next] = ms;
    next = (next + 1) % SECONDS;
  }

  /** What most seconds reached. A node judges itself by it. */
  long sustained() {
    return worst(SUSTAINED_SECONDS);
  }

  /** What a few seconds reached. Nodes report it, since it rises sooner and falls later. */
  long occasional() {
    return worst(OCCASIONAL_SECONDS);
  }

  /** The time of the worst second (1), of the second worst (2), and so on. */
  long worst(int rank) {
    return Arrays.stream(values).sorted().toArray()[SECONDS - rank];
  }

  void clear() {
    Arrays.fill(values, 0);
  }
}
