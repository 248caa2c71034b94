package io.flotilla.node.controller;

/**
 * The share that a node or a Raft group has of the cluster's partitions, stored bytes and written
 * bytes. Immutable.
 */
record Shares(double partitions, double stored, double written) {

  static final Shares NONE = new Shares(0, 0, 0);

  Shares plus(Shares other, double times) {
    return new Shares(
        partitions + times * other.partitions,
        stored + times * other.stored,
        written + times * other.written);
  }

  /** The scalar product: how much the two have in common. */
  double times(Shares other) {
    return partitions * other.partitions + stored * other.stored + written * other.written;
  }

  double sum() {
    return partitions + stored + written;
  }
}
