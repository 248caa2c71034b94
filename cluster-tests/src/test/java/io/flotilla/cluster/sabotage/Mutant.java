package io.flotilla.cluster.sabotage;

/**
 * Deliberate bugs that each violate one guarantee. The campaign must detect a node with such a bug,
 * or it proves nothing.
 */
public enum Mutant {
  /** Entries that Raft has confirmed are not on disk. */
  NO_SYNC("io.flotilla.fsync.DurableFiles", "sync"),
  /** Publishing is acknowledged when it has been proposed, not when it is committed. */
  ACK_BEFORE_COMMIT("io.flotilla.node.partition.Partition", "append"),
  /** A batch that a producer sends again is stored again. */
  DUPLICATES_FORGOTTEN("io.flotilla.node.core.log.Sequences", "rejectionOrRepeat"),
  /** A commit is accepted from a member whose partition went to another. */
  NO_GENERATION_CHECK("io.flotilla.node.core.offsets.CommittedOffsetTable", "isFenced"),
  /** Each replica stamps an event by its own clock. */
  APPLY_DIFFERS(FailPoint.Names.LOG, "append"),
  /** The reported end of a log is stale by up to a second. */
  STALE_END("io.flotilla.node.partition.Partition", "end");

  private final String type;
  private final String method;

  Mutant(String type, String method) {
    this.type = type;
    this.method = method;
  }

  String type() {
    return type;
  }

  String method() {
    return method;
  }
}
